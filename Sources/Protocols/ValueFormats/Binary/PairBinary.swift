internal import Base
internal import Columnar
internal import Reactor

/// The types that are held as the text `(a,b)`, and sent as two big-endian numbers.
enum PairBinary: String {
    /// uint32 block, uint16 offset.
    case tid
    /// float64 x, float64 y.
    case point

    init?(_ type: DataType) {
        guard case .alias(let name, .varchar) = type else { return nil }
        self.init(rawValue: name)
    }

    func append(_ text: String, to out: ByteBuffer) throws(LeibrixError) {
        let parts: [Substring] = text.split { "(, )".contains($0) }
        if self == .tid, parts.count == 2, let block = UInt32(parts[0]), let offset = UInt16(parts[1]) {
            out.append(integer: block)
            out.append(integer: offset)
        } else if self == .point, parts.count == 2, let x = Double(parts[0]), let y = Double(parts[1]) {
            out.append(integer: x.bitPattern)
            out.append(integer: y.bitPattern)
        } else {
            throw LeibrixError(
                .invalidValue, "invalid input syntax for type \(rawValue): \"\(text)\"",
                hint: "Write two numbers: (1,2).", sqlState: "22P02")
        }
    }

    func text(binary bytes: [UInt8]) throws(LeibrixError) -> String {
        let (firstCount, count): (Int, Int) = self == .tid ? (4, 6) : (8, 16)
        guard bytes.count == count else {
            throw .invalidBinary(rawValue, "\(count) bytes are wanted, not \(bytes.count)")
        }
        let numbers: [String] = [bytes[..<firstCount], bytes[firstCount...]].map { part in
            let bits: UInt64 = part.reduce(0) { $0 << 8 | UInt64($1) }
            return self == .tid ? String(bits) : String(Double(bitPattern: bits))
        }
        return "(\(numbers[0]),\(numbers[1]))"
    }
}
