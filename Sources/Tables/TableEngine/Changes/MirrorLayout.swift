// A mirror's columns may be dropped or retyped while streams read its other columns. Such a commit has the operation
// `reshaped` with the layouts before and after it, so a feed decodes each row with the layout that it was written in.
// So has a commit that changes another table's user-defined types, or the values that its indexes derive.
internal import Base
package import Catalog
internal import Columnar

/// The columns of a table's rows in the log.
struct MirrorLayout {
    let types: [DataType]
    /// They identify a column wherever it moves.
    let attributes: [Int16]

    init(_ table: TableDefinition) {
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

    /// nil unless a stored column has gone, moved or changed its type, and readers can go on.
    init?(from old: TableDefinition?, to new: TableDefinition?, holdsSameRows: @autoclosure () -> Bool) {
        guard let old, let new, old.keepsReaders(becoming: new) else { return nil }
        (table, self.old, self.new) = (new.id, MirrorLayout(old), MirrorLayout(new))
        if self.new.starts(with: self.old) { return nil }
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

extension TableDefinition {
    /// Whether those who follow its changes can go on. Outside mirrors they know columns by position.
    package func keepsReaders(becoming new: TableDefinition) -> Bool {
        if mirror != nil, new.mirror != nil { return true }
        return new.columns.starts(with: columns) { after, before in
            after.attributeNumber == before.attributeNumber
                && (after.type == before.type || after.userType == before.userType && before.type.changesWithAlterType)
        }
    }
}

extension DataType {
    fileprivate var changesWithAlterType: Bool {
        switch base {
        case .enumeration, .structure: true
        case .list(let element): element.changesWithAlterType
        default: false
        }
    }
}
