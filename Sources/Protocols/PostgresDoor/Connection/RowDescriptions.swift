internal import Base
internal import Doorway
internal import Reactor
internal import ValueFormats

/// RowDescription messages as they were written last: clients describe a portal at every execution.
struct RowDescriptions {
    private var known: [(statement: PreparedStatement, formats: [WireFormat], bytes: [UInt8])] = []
    private var next = 0

    private static let countMax = 24
    private static let bytesMax = 1_024

    mutating func append(
        _ statement: PreparedStatement, _ formats: [WireFormat], _ context: FormatContext, to out: ByteBuffer
    ) {
        for place in known.indices where known[place].statement === statement && known[place].formats == formats {
            return out.append(bytes: known[place].bytes)
        }
        let before = out.count
        out.rowDescription(statement.columns, formats, context)
        // A struct's type follows a setting.
        if statement.columns.contains(where: \.type.hasStructElements) { return }
        guard out.count - before <= Self.bytesMax else { return }
        let made = (statement, formats, out.bytes(at: before, count: out.count - before))
        if known.count < Self.countMax {
            known.append(made)
        } else {
            known[next] = made
            next = (next + 1) % Self.countMax
        }
    }

    /// Statements have come or gone.
    mutating func forget() {
        if !known.isEmpty { known.removeAll() }
    }
}
