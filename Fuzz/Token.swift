// fuzzes: Base Sources/Protocols/TokenAuth/UnverifiedToken.swift
// longest: 10000
// Any bytes as a token, and their lines as a token's header, claims and signature.
internal import Base

@_cdecl("LLVMFuzzerTestOneInput")
public func fuzzToken(_ data: UnsafePointer<UInt8>?, _ count: Int) -> Int32 {
    let bytes = [UInt8](UnsafeBufferPointer(start: data, count: count))
    let encoded = bytes.split(separator: 10).map { Base64.encode(Array($0)) }.joined(separator: ".")
    let compact = String(encoded.compactMap { $0 == "=" ? nil : $0 == "+" ? "-" : $0 == "/" ? "_" : $0 })
    for text in [String(decoding: bytes, as: UTF8.self), compact] {
        guard let token = try? UnverifiedToken(text) else { continue }
        // It goes to cjose as a C string.
        precondition(text.utf8.allSatisfy { (33...126).contains($0) })
        _ = token.strings("access.roles")
        guard (try? token.checkClaims(issuer: "i", audiences: ["a"], nowSeconds: 100)) != nil else { continue }
        precondition(token.claims["exp"]?.double ?? 0 > 100 && !token.claims.text().utf8.contains(0))
    }
    return 0
}
