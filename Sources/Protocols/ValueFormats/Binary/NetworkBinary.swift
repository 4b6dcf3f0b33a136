// inet and cidr: family (2 or 3), bits, whether it is a cidr, the address' length, its bytes. Texts are as the engine writes them.
internal import Base
internal import Reactor

struct NetworkBinary {
    private static let families: [UInt8: Int] = [2: 4, 3: 16]

    var bytes: [UInt8]
    var bits: Int

    /// nil for a text that is no address.
    init?(text: String) {
        let parts = text.split(separator: "/", omittingEmptySubsequences: false)
        guard parts.count <= 2, let bytes = parts[0].contains(":") ? Self.six(parts[0]) : Self.four(parts[0]) else { return nil }
        self.bytes = bytes
        guard parts.count == 2 else {
            bits = bytes.count * 8
            return
        }
        guard let bits = Int(parts[1]), (0...bytes.count * 8).contains(bits) else { return nil }
        self.bits = bits
    }

    /// nil for bytes that are no address.
    init?(binary: [UInt8]) {
        guard binary.count >= 4, let length = Self.families[binary[0]], binary[3] == length, binary.count == 4 + length, binary[1] <= length * 8 else { return nil }
        bytes = Array(binary[4...])
        bits = Int(binary[1])
    }

    private static func four(_ text: Substring) -> [UInt8]? {
        let parts = text.split(separator: ".", omittingEmptySubsequences: false).compactMap { UInt8($0) }
        return parts.count == 4 ? parts : nil
    }

    /// Groups of four digits; "::" stands for all that are missing, and the last two may be written as an address of four parts.
    private static func six(_ text: Substring) -> [UInt8]? {
        func groups(_ text: Substring) -> [UInt8]? {
            var bytes: [UInt8] = []
            for part in text.split(separator: ":", omittingEmptySubsequences: false) where !text.isEmpty {
                if part.contains(".") {
                    guard let last = four(part) else { return nil }
                    bytes += last
                } else {
                    guard let group = UInt16(part, radix: 16) else { return nil }
                    bytes += [UInt8(group >> 8), UInt8(group & 0xFF)]
                }
            }
            return bytes
        }
        var gap: Substring.Index?
        var place = text.startIndex
        while let colon = text[place...].firstIndex(of: ":"), gap == nil {
            place = text.index(after: colon)
            if place < text.endIndex, text[place] == ":" { gap = colon }
        }
        guard let gap else { return groups(text).flatMap { $0.count == 16 ? $0 : nil } }
        guard let front = groups(text[..<gap]), let back = groups(text[text.index(gap, offsetBy: 2)...]), front.count + back.count <= 14 else { return nil }
        return front + [UInt8](repeating: 0, count: 16 - front.count - back.count) + back
    }

    func append(isCIDR: Bool, to out: ByteBuffer) {
        out.append(bytes.count == 4 ? UInt8(2) : UInt8(3))
        out.append(UInt8(bits))
        out.append(isCIDR ? UInt8(1) : UInt8(0))
        out.append(UInt8(bytes.count))
        for byte in bytes { out.append(byte) }
    }

    /// Any spelling: the engine writes it its own way.
    var text: String {
        let address =
            bytes.count == 4
            ? bytes.map { String($0) }.joined(separator: ".")
            : stride(from: 0, to: 16, by: 2).map { String(UInt16(bytes[$0]) << 8 | UInt16(bytes[$0 + 1]), radix: 16) }.joined(separator: ":")
        return "\(address)/\(bits)"
    }
}
