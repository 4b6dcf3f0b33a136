/// RFC 4648, with padding.
public enum Base64 {
    private static let alphabet = Array("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/".utf8)
    /// Of each byte; 64 for one that is not in the alphabet.
    private static let values = (0...UInt8.max).map { UInt32(alphabet.firstIndex(of: $0) ?? 64) }

    public static func encode(_ bytes: [UInt8]) -> String {
        var out: [UInt8] = []
        for start in stride(from: 0, to: bytes.count, by: 3) {
            let group = (0..<3).reduce(UInt32(0)) { $0 << 8 | (start + $1 < bytes.count ? UInt32(bytes[start + $1]) : 0) }
            for index in 0..<4 {
                let isPadding = start + index > bytes.count
                out.append(isPadding ? UInt8(ascii: "=") : alphabet[Int(group >> UInt32(18 - 6 * index)) & 63])
            }
        }
        return String(decoding: out, as: UTF8.self)
    }

    public static func decode(_ text: String) -> [UInt8]? { decode(bytes: Array(text.utf8)) }
    public static func decode(_ text: some StringProtocol) -> [UInt8]? { decode(String(text)) }

    private static func decode(bytes: [UInt8]) -> [UInt8]? {
        guard bytes.count % 4 == 0 else { return nil }
        let (values, padding) = (values, bytes.suffix(2).count { $0 == UInt8(ascii: "=") })
        var out = [UInt8](repeating: 0, count: bytes.count / 4 * 3)
        for group in 0..<bytes.count / 4 {
            var bits: UInt32 = 0
            for index in group * 4..<group * 4 + 4 {
                let value = index < bytes.count - padding ? values[Int(bytes[index])] : 0
                guard value < 64 else { return nil }
                bits = bits << 6 | value
            }
            for place in 0..<3 { out[group * 3 + place] = UInt8(truncatingIfNeeded: bits >> (16 - 8 * place)) }
        }
        out.removeLast(padding)
        return out
    }
}
