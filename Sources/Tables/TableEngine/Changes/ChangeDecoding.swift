// A commit's record as a feed's changes. What is of other tables is passed over by its length.
internal import Base
internal import Catalog
internal import Columnar
internal import WriteAheadLog

struct ChangeDecoding {
    /// Columns' types of the tables that are followed. Rows of before or after columns were added have fewer or more: the first ones are the same.
    var types: [TableID: [DataType]]
    /// Of the mirrors among them, and of those that were reshaped: their columns' attribute numbers.
    var attributes: [TableID: [Int16]] = [:]

    mutating func setLayout(_ layout: MirrorLayout, of table: TableID) {
        if types[table] != nil { (types[table], attributes[table]) = (layout.types, layout.attributes) }
    }

    /// Throws `changesLost` where a table of the feed was given another shape or dropped.
    /// `deleted` has the attribute numbers of the rows that went; those of the others are `attributes` afterwards.
    mutating func changes(_ record: LogRecord) throws(LeibrixError) -> (
        all: [ChangeSet.Change], deleted: [TableID: [Int16]]
    ) {
        var reader = PayloadReader(record.payload)
        var before = self
        var changes: [ChangeSet.Change] = []
        var begun: Set<TableID> = []
        var copied: Set<TableID> = []
        while !reader.isAtEnd {
            let operation = try reader.number(UInt8.self)
            switch operation {
            case CommitOperation.catalog:
                _ = try reader.text()
                _ = try reader.skip(4)
            case CommitOperation.newRows:
                let id = TableID(try reader.number(UInt32.self))
                if types[id] != nil { begun.insert(id) }
            case CommitOperation.emptied:
                let id = TableID(try reader.number(UInt32.self))
                if begun.remove(id) != nil { changes.append(.emptied(id)) }
            case CommitOperation.followed:
                let id = TableID(try reader.number(UInt32.self))
                begun.remove(id)
                if try reader.number(UInt8.self) == 1 { copied.insert(id) }
            case CommitOperation.reshaped:
                let reshape = try MirrorReshape(&reader)
                begun.remove(reshape.table)
                if reshape.holdsSameRows { copied.insert(reshape.table) }
                before.setLayout(reshape.old, of: reshape.table)
                setLayout(reshape.new, of: reshape.table)
            case CommitOperation.sequence: _ = try reader.skip(14)
            case CommitOperation.ended:
                _ = try reader.skip(4)
                _ = try reader.skip(8 * Int(try reader.number(UInt32.self)))
            case CommitOperation.moved: return ([], [:])
            case CommitOperation.files: _ = try LoadedGroup.files(&reader)
            case CommitOperation.loaded:
                if types[try LoadedGroup(&reader).table] != nil { throw Self.lost("rows were loaded past the log") }
            case CommitOperation.sink: try Self.passSink(&reader)
            case CommitOperation.oldRows:
                if let (id, batch) = try before.rows(&reader) { changes.append(.deleted(id, batch)) }
            case CommitOperation.inserted:
                if let (id, batch) = try rows(&reader), !copied.contains(id) { changes.append(.inserted(id, batch)) }
            default: throw PayloadReader.damaged("operation \(operation) is unknown")
            }
        }
        guard begun.isEmpty else { throw Self.lost("a table that the reader follows was altered") }
        return (changes, before.attributes)
    }

    /// u32 table · u64 first row id · u32 count · u32 bytes · columns
    private func rows(_ reader: inout PayloadReader) throws(LeibrixError) -> (TableID, Batch)? {
        let id = TableID(try reader.number(UInt32.self))
        _ = try reader.skip(8)
        let count = Int(try reader.number(UInt32.self))
        let bytes = Int(try reader.number(UInt32.self))
        guard let types = types[id] else {
            _ = try reader.skip(bytes)
            return nil
        }
        let end = reader.position + bytes
        let batch = try DecodedRows.batch(&reader, rows: count, types: types, end: end)
        _ = try reader.skip(end - reader.position)
        return (id, batch)
    }

    static func passSink(_ reader: inout PayloadReader) throws(LeibrixError) {
        _ = try reader.text()
        _ = try reader.skip(9)
    }

    static func lost(_ why: String) -> LeibrixError {
        LeibrixError(.changesLost, "the changes cannot be read on: \(why)", hint: "Take a new snapshot and begin from there.")
    }
}
