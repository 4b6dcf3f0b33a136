/// PRIMARY KEY or UNIQUE. An index of the same name and columns holds it: `TableDefinition.index(of:)`.
public struct KeyConstraint: Sendable, Hashable {
    public enum Kind: String, Sendable, Hashable { case primary, unique }

    public var id: TableID
    public var name: String
    public var kind: Kind
    /// Attribute numbers, in the key's order.
    public var columns: [Int16]
    /// The index that enforces it.
    public var index: TableID
    /// NULLs are equal to each other (UNIQUE NULLS NOT DISTINCT).
    public var nullsNotDistinct: Bool
    /// DEFERRABLE: its index lets rows share a key until the statement's end, or the transaction's, where they are looked for.
    public var isDeferrable = false
    /// INITIALLY DEFERRED
    public var isDeferred = false

    public init(id: TableID, name: String, kind: Kind, columns: [Int16], index: TableID, nullsNotDistinct: Bool = false) {
        self.id = id
        self.name = name
        self.kind = kind
        self.columns = columns
        self.index = index
        self.nullsNotDistinct = nullsNotDistinct
    }
}

/// CHECK (sql).
public struct CheckConstraint: Sendable, Hashable {
    public var id: TableID
    public var name: String
    public var sql: String
    /// False after NOT VALID: rows that were there may breach it.
    public var isValidated = true
    /// The partition whose rows alone it is about.
    public var partition: TableID?

    public init(id: TableID, name: String, sql: String) {
        self.id = id
        self.name = name
        self.sql = sql
    }
}

/// FOREIGN KEY … REFERENCES …, MATCH SIMPLE: a row with a NULL among its columns references nothing.
public struct ForeignKey: Sendable, Hashable {
    public enum Action: String, Sendable, Hashable { case noAction, restrict, cascade, setNull, setDefault }

    public var id: TableID
    public var name: String
    /// Attribute numbers here, and in the referenced table the columns of one of its keys, in the same order.
    public var columns: [Int16]
    public var referencedTable: TableID
    public var referencedColumns: [Int16]
    public var onDelete: Action
    public var onUpdate: Action
    /// Those of `columns` that ON DELETE sets; empty for all.
    public var setColumns: [Int16] = []
    /// DEFERRABLE: SET CONSTRAINTS moves the check between the statement's end and the transaction's.
    public var isDeferrable = false
    /// INITIALLY DEFERRED
    public var isDeferred = false
    /// MATCH FULL: its columns are all NULL, or none is.
    public var isMatchFull = false
    /// False after NOT VALID: rows that were there may reference nothing.
    public var isValidated = true

    public init(
        id: TableID, name: String, columns: [Int16], referencedTable: TableID, referencedColumns: [Int16],
        onDelete: Action = .noAction, onUpdate: Action = .noAction
    ) {
        self.id = id
        self.name = name
        self.columns = columns
        self.referencedTable = referencedTable
        self.referencedColumns = referencedColumns
        self.onDelete = onDelete
        self.onUpdate = onUpdate
    }
}

extension CheckConstraint {
    /// As pg_get_constraintdef shows it: in two pairs of brackets, however many were written.
    public var shownSQL: String { "CHECK ((\(ConditionText.bare(sql))))" }
}

/// Conditions as they were written, which are shown again.
public enum ConditionText {
    /// Without the brackets that hold all of it, so that what is shown and read again does not grow.
    public static func bare(_ sql: String) -> Substring {
        var inner = Substring(sql)
        while let next = unwrapped(inner) { inner = next }
        return inner
    }

    /// What stands in the brackets, where one pair holds all of the expression.
    private static func unwrapped(_ sql: Substring) -> Substring? {
        guard sql.first == "(", sql.last == ")" else { return nil }
        var depth = 0
        var quote: Character?
        for place in sql.indices {
            let letter = sql[place]
            if let open = quote {
                if letter == open { quote = nil }
            } else if letter == "'" || letter == "\"" {
                quote = letter
            } else if letter == "(" {
                depth += 1
            } else if letter == ")" {
                depth -= 1
                if depth == 0 { return sql.index(after: place) == sql.endIndex ? sql.dropFirst().dropLast() : nil }
            }
        }
        return nil
    }
}
