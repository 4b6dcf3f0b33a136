// The log's text, from the database's encoding. If the server converted it, one character without a UTF-8 form would end
// the stream of all tables at that place, for good. So the log arrives unconverted, and the server is asked once for
// each character that is not ASCII.
internal import Base
internal import Columnar

final class SourceEncoding {
    let name: String
    let isUTF8: Bool
    private let ask: (String) throws(LeibrixError) -> [String]
    private var known: [ArraySlice<UInt8>: String] = [:]

    /// `ask` runs a query at the source, and returns its first column.
    init(_ name: String, ask: @escaping (String) throws(LeibrixError) -> [String]) {
        (self.name, isUTF8, self.ask) = (name, name == "UTF8", ask)
    }

    static func isUntranslatable(_ error: LeibrixError) -> Bool {
        error.code == .sourceUnavailable && ["22P05", "22021"].contains(error.sqlState)
    }

    /// nil where a character has no UTF-8 form.
    func text(_ bytes: ArraySlice<UInt8>) throws(LeibrixError) -> String? {
        if isUTF8 { return String(decoding: bytes, as: UTF8.self) }
        // SQL_ASCII declares nothing, and is taken for UTF-8.
        if name == "SQL_ASCII" { return String(validating: bytes, as: UTF8.self) }
        var (text, rest) = ("", bytes)
        while true {
            let ascii = rest.prefix { $0 < 128 }
            text += String(decoding: ascii, as: UTF8.self)
            rest = rest.dropFirst(ascii.count)
            guard let first = rest.first else { return text }
            guard let character = try character(rest.prefix(length(startingWith: first))) else { return nil }
            text += character
            rest = rest.dropFirst(length(startingWith: first))
        }
    }

    /// All other encodings of a database that convert to UTF-8 have one byte for each character.
    private func length(startingWith byte: UInt8) -> Int {
        guard name.hasPrefix("EUC_") else { return 1 }
        return byte == 0x8F ? 3 : byte == 0x8E && name == "EUC_TW" ? 4 : 2
    }

    private func character(_ bytes: ArraySlice<UInt8>) throws(LeibrixError) -> String? {
        if let character = known[bytes] { return character }
        do throws(LeibrixError) {
            let character = try ask("SELECT convert_from('\\x\(Value.hexadecimal(Array(bytes)))', '\(name)')").first
            // A copy, or the key would keep the whole message.
            known[Array(bytes)[...]] = character
            return character
        } catch {
            guard Self.isUntranslatable(error) else { throw error }
            return nil
        }
    }
}
