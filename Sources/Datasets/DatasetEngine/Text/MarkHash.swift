internal import Reactor

enum MarkHash {
    private static let digits: [UInt8] = Array("0123456789abcdef".utf8)

    /// Returns 128 bits of the texts' SHA-256, in hexadecimal. Each text ends with a byte that UTF-8 never has.
    static func of(_ texts: [String]) -> String {
        var bytes: [UInt8] = []
        for text in texts {
            bytes.append(contentsOf: text.utf8)
            bytes.append(0xFF)
        }
        // Formatting each byte as a number would cost ten times the hash, for every epoch of every refresh.
        var text: [UInt8] = []
        text.reserveCapacity(32)
        for byte in Digest.sha256(bytes).prefix(16) {
            text.append(digits[Int(byte >> 4)])
            text.append(digits[Int(byte & 15)])
        }
        return String(decoding: text, as: UTF8.self)
    }
}
