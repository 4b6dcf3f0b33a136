/// What is known of an expression.
struct Typed {
    /// What has no type until its place gives it one.
    enum Untyped {
        /// By the first byte.
        case text(Int)
        case null(Int)
        case parameter(Int)
    }

    /// What its column is called without a label.
    enum Name {
        case none
        /// A type's, or `case`: it gives way to one further inside.
        case weak(String)
        /// nil where it is not known.
        case own(String?)
        /// A reference that was not found: the engine knows how its column is spelled.
        case written(String)
    }

    /// nil where the analyzer has no rules for it.
    var type: SQLType?
    var untyped: Untyped?
    var name = Name.none
    var origin: AnalyzedColumn.Origin?
    /// Of a row.
    var fields: [Typed]?

    init(_ type: SQLType?, _ name: Name = .none) { (self.type, self.name) = (type, name) }

    /// A result that a call's types do not tell is not known.
    init(oid: UInt32?, _ name: Name = .none) { self.init(oid.flatMap { $0 == PostgresOID.unknown ? nil : SQLType($0) }, name) }

    init(_ untyped: Untyped) { (type, self.untyped) = (SQLType(PostgresOID.unknown), untyped) }

    init(_ column: AnalyzedColumn?) {
        self.init(column?.type, .own(column?.name))
        origin = column?.origin
    }

    var isNull: Bool { if case .null? = untyped { true } else { false } }

    var column: AnalyzedColumn {
        var column = AnalyzedColumn(name: AnalyzedColumn.unnamed, type: type)
        switch name {
        case .none: break
        case .weak(let name): column.name = name
        case .own(let name): column.name = name
        case .written: column.name = nil
        }
        column.origin = origin
        return column
    }

    /// The name of a cast or a CASE around it.
    func name(or weak: String) -> Name {
        switch name {
        case .own(let name?), .written(let name): .own(name)
        default: .weak(weak)
        }
    }
}
