public import Base
public import Columnar

/// A column of a table.
public struct TableColumn: Sendable, Hashable {
    /// Its place in the table's history, from 1. A dropped column's number is never used again; constraints and indexes
    /// name columns by it, so that renaming and dropping leave them alone.
    public var attributeNumber: Int16
    public var name: String
    /// How values are stored: serial is an integer, varchar(n) a varchar, jsonb an alias over varchar.
    public var type: DataType
    /// What PostgreSQL writes in parentheses after the type, where the storage type does not already say it.
    public var modifier: TypeModifier?
    public var isNotNull: Bool
    /// DEFAULT as SQL, without the keyword; nil is NULL. Of an identity column it is nil.
    public var defaultSQL: String?
    /// GENERATED ALWAYS AS (…) STORED, the expression as SQL.
    public var generatedSQL: String?
    public var identity: ColumnIdentity?
    public var comment: String?
    /// The type that CREATE TYPE made, where the column was declared with one; `type` holds its labels.
    public var userType: TableID?
    /// The domain of an array's elements.
    public var elementType: TableID?
    /// As it was named: C, POSIX, or a locale such as `en_US.utf8`.
    public var collation: String?

    public init(
        attributeNumber: Int16, name: String, type: DataType, modifier: TypeModifier? = nil, isNotNull: Bool = false,
        defaultSQL: String? = nil, generatedSQL: String? = nil, identity: ColumnIdentity? = nil, comment: String? = nil
    ) {
        self.attributeNumber = attributeNumber
        self.name = name
        self.type = type
        self.modifier = modifier
        self.isNotNull = isNotNull
        self.defaultSQL = defaultSQL
        self.generatedSQL = generatedSQL
        self.identity = identity
        self.comment = comment
    }

    /// The user's type of the column or of its elements.
    package var namedType: TableID? { userType ?? elementType }

    public var definition: ColumnDefinition { ColumnDefinition(name, type) }

    /// pg_type's number and the modifier; nil where the stored type tells them.
    package var declared: (oid: UInt32, modifier: Int32)? {
        if let userType { return (userType.rawValue, -1) }
        return modifier == nil && type.isEarlierNumeric ? (1_700, -1) : modifier?.postgres(type)
    }
}

/// A limit that the declared type adds to its storage type.
public enum TypeModifier: Sendable, Hashable {
    /// varchar(n): at most n characters; numeric(38,10), which without a modifier is numeric.
    case length(Int)
    /// char(n): padded with blanks to n characters.
    case fixedLength(Int)
    /// time(p), timestamp(p): digits of a second's fraction.
    case precision(Int)
    /// interval day to second(p)
    case fields(IntervalFields)
    /// numeric(p, s) that no DECIMAL holds.
    case digits(precision: Int, scale: Int)

    /// varchar without a length: no text is longer.
    package static let anyLength = TypeModifier.length(1 << 30)

    /// pg_type's number and the modifier of a column of a type that is declared with this one; nil where the type tells them.
    package func postgres(_ type: DataType) -> (oid: UInt32, modifier: Int32)? {
        switch (self, type.base) {
        case (.length(let length), .varchar): (1_043, self == .anyLength ? -1 : Int32(length + 4))
        case (.length(let length), .list(.varchar)): (1_015, self == .anyLength ? -1 : Int32(length + 4))
        case (.fixedLength(let length), .varchar): (1_042, Int32(length + 4))
        case (.precision(let digits), .timestamp): (1_114, Int32(digits))
        case (.precision(let digits), .timestampTZ): (1_184, Int32(digits))
        case (.precision(let digits), .time): (1_083, Int32(digits))
        case (.precision(let digits), .timeTZ): (1_266, Int32(digits))
        case (.fields(let fields), .interval): (1_186, fields.modifier)
        case (.fixedLength(let length), .bit): (1_560, Int32(length))
        case (.length(let length), .bit): (1_562, Int32(length))
        case (.digits(let precision, let scale), .varchar): (1_700, Int32(precision << 16 | scale & 0x7FF) + 4)
        default: nil
        }
    }
}

/// GENERATED … AS IDENTITY.
public struct ColumnIdentity: Sendable, Hashable {
    public enum Kind: String, Sendable, Hashable { case always, byDefault }

    public var kind: Kind
    public var sequence: TableID

    public init(_ kind: Kind, sequence: TableID) {
        self.kind = kind
        self.sequence = sequence
    }
}
