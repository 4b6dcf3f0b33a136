// A mirror's columns may be dropped or retyped while streams read its other columns. Such a commit has the operation
// `reshaped` with the layouts before and after it, so a feed decodes each row with the layout that it was written in.
internal import Base
internal import Catalog
internal import Columnar

/// The columns of a mirror's rows in the log.
struct MirrorLayout {
    let types: [DataType]
    /// They identify a column wherever it moves.
    let attributes: [Int16]

    /// nil for any other table.
    init?(_ table: TableDefinition?) {
        guard let table, table.mirror != nil else { return nil }
        (types, attributes) = (table.storedTypes, table.columns.map(\.attributeNumber))
    }

    /// u32 columns, each: i16 attribute number · text type as JSON
    init(_ reader: inout PayloadReader) throws(LeibrixError) {
        var (types, attributes) = ([DataType](), [Int16]())
        for _ in 0..<(try reader.number(UInt32.self)) {
            attributes.append(try reader.number(Int16.self))
            let text = try reader.text()
            guard let json = try? JSON.parse(text), let type = DataType(coded: json) else {
                throw PayloadReader.damaged("a column's type")
            }
            types.append(type)
        }
        (self.types, self.attributes) = (types, attributes)
    }

    func encode(into out: inout [UInt8]) {
        out.add(UInt32(attributes.count))
        for (attribute, type) in zip(attributes, types) {
            out.add(attribute)
            out.add(text: type.coded.text())
        }
    }

    func starts(with other: MirrorLayout) -> Bool {
        types.starts(with: other.types) && attributes.starts(with: other.attributes)
    }
}

/// The operation `reshaped`.
struct MirrorReshape {
    let table: TableID
    /// Whether the columns that stay have the values that they had.
    let holdsSameRows: Bool
    let old: MirrorLayout
    let new: MirrorLayout

    /// nil unless the table is a mirror, and a column of it has gone, moved or changed its type.
    init?(from old: TableDefinition?, to new: TableDefinition?, holdsSameRows: @autoclosure () -> Bool) {
        guard let id = new?.id, let before = MirrorLayout(old), let after = MirrorLayout(new),
            !after.starts(with: before)
        else { return nil }
        (table, self.old, self.new) = (id, before, after)
        self.holdsSameRows = holdsSameRows()
    }

    init(_ reader: inout PayloadReader) throws(LeibrixError) {
        table = TableID(try reader.number(UInt32.self))
        holdsSameRows = try reader.number(UInt8.self) == 1
        old = try MirrorLayout(&reader)
        new = try MirrorLayout(&reader)
    }

    func encode(into out: inout [UInt8]) {
        out.append(CommitOperation.reshaped)
        out.add(table.rawValue)
        out.append(holdsSameRows ? 1 : 0)
        old.encode(into: &out)
        new.encode(into: &out)
    }

    /// Those of a commit. Reads only its definitions, which come first.
    static func all(in payload: [UInt8]) throws(LeibrixError) -> [MirrorReshape] {
        var (reader, found) = (PayloadReader(payload), [MirrorReshape]())
        while !reader.isAtEnd {
            switch try reader.number(UInt8.self) {
            case CommitOperation.files: _ = try LoadedGroup.files(&reader)
            case CommitOperation.catalog:
                let length = Int(try reader.number(UInt32.self))
                _ = try reader.skip(length + 4)
            case CommitOperation.newRows: _ = try reader.skip(4)
            case CommitOperation.followed: _ = try reader.skip(5)
            case CommitOperation.reshaped: found.append(try MirrorReshape(&reader))
            default: return found
            }
        }
        return found
    }
}
