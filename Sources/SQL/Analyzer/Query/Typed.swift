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
    /// Of a text without a type.
    var text: String?
    /// The first byte of a reference to a column.
    var reference: Int?
    /// The first byte of an integer constant.
    var constant: Int?
    /// The first byte of a parameter.
    var parameter: Int?
    /// The parameters whose value it is, while nothing else has a say in its type. Only for `textParameters`.
    var openParameters: [Int] = []
    /// Whether it is one of several values: a CASE, `coalesce`, `greatest` or `least`.
    var isChoice: Bool = false
    /// Of a row.
    var fields: [Typed]?
    /// The position of a call, a cast or an operator.
    var computed: Int?

    init(_ type: SQLType?, _ name: Name = .none) { (self.type, self.name) = (type, name) }

    /// A result that a call's types do not tell is not known.
    init(oid: UInt32?, _ name: Name = .none) { self.init(oid.flatMap { $0 == PostgresOID.unknown ? nil : SQLType($0) }, name) }

    init(_ untyped: Untyped) { (type, self.untyped) = (SQLType(PostgresOID.unknown), untyped) }

    init(_ column: AnalyzedColumn?) {
        self.init(column?.type, .own(column?.name))
        origin = column?.origin
        openParameters = column?.openParameters ?? []
    }

    func computed(by expression: ExpressionSyntax) -> Typed {
        var value: Typed = self
        value.computed = expression.position < 0 ? nil : expression.position
        return value
    }

    var isNull: Bool { if case .null? = untyped { true } else { false } }

    /// Whether it is a text that the engine, which gives it the type of the number beside it, may not read as it is written.
    func isRounded(beside number: Typed) -> Bool {
        guard let text, let type = number.type, type.oid == PostgresOID.numeric else { return false }
        // A column without a precision keeps every digit. Of what is computed only the engine knows.
        guard type.modifier >= 4 else { return number.origin == nil }
        let (precision, scale) = (Int((type.modifier - 4) >> 16), Int((type.modifier - 4) & 0x7FF))
        let parts = text.utf8.dropFirst(text.hasPrefix("-") ? 1 : 0).split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false)
        return parts.count > 2 || zip(parts, [precision - scale, scale]).contains { digits, room in digits.count > room || digits.contains { $0 < 0x30 || $0 > 0x39 } }
    }

    var column: AnalyzedColumn {
        var column = AnalyzedColumn(name: AnalyzedColumn.unnamed, type: type)
        switch name {
        case .none: break
        case .weak(let name): column.name = name
        case .own(let name): column.name = name
        case .written: column.name = nil
        }
        column.origin = origin
        column.openParameters = openParameters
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
