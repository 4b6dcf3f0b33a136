/// An index of a table: one learned index from its key to row ids.
///
/// Expressions and a partial index's condition are SQL over the table's columns, whose values are stored with each row
/// (`TableDefinition.derived`). NULLs sort last in it, whatever `nullsFirst` says for clients that read it back.
public struct IndexDefinition: Sendable, Hashable {
    public enum Part: Sendable, Hashable {
        /// An attribute number.
        case column(Int16)
        /// SQL over the table's columns.
        case expression(String)
    }

    public struct Key: Sendable, Hashable {
        public var part: Part
        public var isDescending: Bool
        /// As it was written or is the rule: first where descending.
        public var nullsFirst: Bool
        /// As it was named. Texts are ordered by their bytes, which is what the classes for patterns ask for.
        public var operatorClass: String?

        public init(_ part: Part, isDescending: Bool = false, nullsFirst: Bool? = nil) {
            self.part = part
            self.isDescending = isDescending
            self.nullsFirst = nullsFirst ?? isDescending
        }
    }

    public var id: TableID
    public var name: String
    public var keys: [Key]
    public var isUnique: Bool
    public var nullsNotDistinct: Bool
    /// What CREATE INDEX … USING said. All are held the same way but gin, which has no tree: its keys are terms that scans test (ADR 0029).
    public var method: String
    /// WHERE of a partial index: rows for which it is true are in it.
    public var condition: String?
    /// INCLUDE's attribute numbers. An entry leads to the whole row, so that they ask for nothing more.
    public var included: [Int16]
    public var comment: String?

    public init(
        id: TableID, name: String, keys: [Key], isUnique: Bool, nullsNotDistinct: Bool = false, method: String = "btree",
        condition: String? = nil, included: [Int16] = [], comment: String? = nil
    ) {
        self.id = id
        self.name = name
        self.keys = keys
        self.isUnique = isUnique
        self.nullsNotDistinct = nullsNotDistinct
        self.method = method
        self.condition = condition
        self.included = included
        self.comment = comment
    }

    /// The key's attribute numbers, nil when a part is an expression.
    public var columns: [Int16]? {
        var columns: [Int16] = []
        for key in keys {
            guard case .column(let number) = key.part else { return nil }
            columns.append(number)
        }
        return columns
    }

    public var isOrdered: Bool { method != "gin" }

    /// The key of a GIN index over an expression.
    public static func terms(of sql: String) -> String { "lbx_terms(\(sql))" }
    /// The other way; nil for any other key.
    public static func expression(ofTerms sql: String) -> String? { sql.hasPrefix("lbx_terms(") ? String(sql.drop { $0 != "(" }.dropFirst().dropLast()) : nil }

    /// Whether no two rows of the table have the same key: unique, and not over some rows alone.
    public var isWholeKey: Bool { isUnique && condition == nil }

    /// What must be stored with each row for it.
    public var derivedSQL: [String] {
        keys.compactMap { key in if case .expression(let sql) = key.part { sql } else { nil } } + (condition.map { [$0] } ?? [])
    }
}
