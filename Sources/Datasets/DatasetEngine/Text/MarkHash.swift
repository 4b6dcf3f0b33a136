internal import Columnar
internal import Reactor

enum MarkHash {
    /// Returns 128 bits of the texts' SHA-256, in hexadecimal. Each text ends with a byte that UTF-8 never has.
    static func of(_ texts: [String]) -> String {
        var bytes: [UInt8] = []
        for text in texts {
            bytes.append(contentsOf: text.utf8)
            bytes.append(0xFF)
        }
        return Value.hexadecimal(Digest.sha256(bytes).prefix(16))
    }
}
