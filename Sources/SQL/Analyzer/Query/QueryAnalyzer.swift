// Names and types of a query or a change by PostgreSQL's rules, clause by clause in PostgreSQL's order, since the first place of a parameter decides its
// type. It refuses little: the engine has functions and leniencies of its own that programs use, and what is wrong it says itself.
internal import Base
internal import Catalog
internal import SQLSyntax

package struct QueryAnalyzer {
    let namespace: Namespace
    let rules: TypeRules
    /// In DuckDB's dialect only names and origins are told.
    let isPostgres: Bool
    /// Users' functions, read when one is first called.
    lazy var functions = namespace.functions
    /// The client's; nil for a type that PostgreSQL has not.
    let given: [Int: SQLType?]
    var analysis = Analysis()
    /// Gathered only for who asks.
    var uses: ColumnUses?
    /// Likewise: see `textParameters`.
    var placedParameters: Set<Int>?
    private var work = 0
    /// By position, the values of each CASE, `coalesce` and the like that is a char(n) of no one length.
    var unpaddedChoices: [Int: [Typed]] = [:]
    /// The positions of numbers that a set operation puts below others of perhaps another scale.
    var mixedScales: [Int] = []
    /// Why a value cannot be converted to text under the session's styles.
    var styleRefusal: LeibrixError?
    /// The views and functions whose texts have been searched for such conversions.
    var checkedDefinitions: Set<TableID> = []

    package static func analyze(_ statement: StatementSyntax, in namespace: Namespace, parameters: [Int: SQLType?] = [:], isPostgres: Bool = true) -> Analysis {
        var analyzer = QueryAnalyzer(namespace: namespace, rules: namespace.rules, isPostgres: isPostgres, given: parameters)
        let values = analyzer.values(of: statement, Scope())
        // The engine would take it for a number.
        for value in values ?? [] where value.isNull { analyzer.coerce(value, to: PostgresOID.text, writing: .all) }
        if case .query(let query) = statement { analyzer.padShownChoices(of: query) }
        let columns = values?.map(\.column)
        guard isPostgres else { return Analysis(columns: columns?.map(\.inDuckDB)) }
        analyzer.analysis.columns = columns
        return analyzer.analysis
    }

    init(namespace: Namespace, rules: TypeRules, isPostgres: Bool, given: [Int: SQLType?]) {
        (self.namespace, self.rules, self.isPostgres, self.given) = (namespace, rules, isPostgres, given)
    }

    mutating func values(of statement: StatementSyntax?, _ scope: Scope) -> [Typed]? {
        switch statement {
        case nil: nil
        case .query(let syntax)?: query(syntax, scope)
        case .insert(let syntax)?: change(syntax, scope, isInsert: true)
        case .update(let syntax)?, .delete(let syntax)?, .merge(let syntax)?: change(syntax, scope, isInsert: false)
        }
    }

    /// Counts columns that are about to be looked at; false when they have become too many.
    mutating func affords(_ count: Int) -> Bool {
        work += count
        return work <= AnalysisLimits.workMax
    }

    // MARK: What has no type yet

    func parameter(_ number: Int) -> Typed { (given[number] ?? analysis.parameters[number].map { $0 }).map { Typed($0) } ?? Typed(.parameter(number)) }

    /// Which constants get a cast in the text.
    enum Writing { case none, texts, all }

    /// Gives a value without a type that of its place.
    mutating func coerce(_ value: Typed, to type: UInt32?, writing: Writing = .none) {
        if writing != .none, let enumeration = type.flatMap(rules.enumeration) { castLabel(value, to: enumeration) }
        guard let untyped = value.untyped, let type, type != PostgresOID.unknown, rules.category(type) != "P" else { return }
        switch untyped {
        case .parameter(let number): if analysis.parameters[number] == nil { analysis.parameters[number] = SQLType(type) }
        case .text(let position) where writing != .none, .null(let position) where writing == .all:
            let name = value.isNull && type == PostgresOID.text ? "text" : SQLType(type).castName
            if position >= 0, let name { analysis.meanings[position] = .cast(name) }
        case .text, .null: break
        }
    }

    /// Beside a text the engine makes a text of an enumeration, which then sorts by its spelling. A constant that is
    /// no label is left to that, since programs write `coalesce(state, 'none')`.
    private mutating func castLabel(_ value: Typed, to enumeration: TypeDefinition) {
        var position: Int? = value.parameter
        if case .text(let start)? = value.untyped, enumeration.labels.contains(value.text ?? "") { position = start }
        if let position, position >= 0 { analysis.meanings[position] = .cast(sqlIdentifier(enumeration.qualifiedName)) }
    }

    mutating func assign(_ value: Typed, to column: AnalyzedColumn?) {
        if case .parameter(let number)? = value.untyped, analysis.parameters[number] == nil, column?.type != nil { analysis.assigned.insert(number) }
        coerce(value, to: column?.type?.oid)
        if let type = column?.type, rules.category(type.oid) == "S" { refuseStyledText(of: [value]) }
        if value.parameter != nil { notePlaced([value]) }
        // The engine's cast in an assignment takes texts for JSON that are none.
        if case .text(let position)? = value.untyped, column?.type?.oid == PostgresOID.json {
            analysis.meanings[position] = .cast("json")
            analysis.required.insert(position)
        }
    }

    /// The type of values that meet in one column, which those without one get.
    mutating func unify(_ values: [Typed], writing: Writing = .texts) -> SQLType? {
        let types = values.compactMap(\.type)
        guard types.count == values.count, let common = rules.common(types.map(\.oid).filter { $0 != PostgresOID.unknown }) else { return nil }
        if common == PostgresOID.bpchar, writing != .none { trimBlanks(of: values) }
        for value in values { coerce(value, to: common, writing: writing) }
        if writing != .none { keepIntegers(values) }
        keepNanoseconds(values)
        if types.contains(where: \.hasNanoseconds) { return SQLType(common).withNanoseconds }
        return SQLType(common, modifier: Self.modifier(of: values, as: common))
    }

    /// The one value that these meet in.
    mutating func unified(_ values: [Typed], _ name: Typed.Name) -> Typed {
        var result = Typed(unify(values), name)
        result.openParameters = openParameters(meeting: values)
        return result
    }

    /// Beside a smallint the engine would take an integer constant for one, and the result too.
    mutating func keepIntegers(_ values: [Typed]) {
        guard values.contains(where: { $0.type?.oid == PostgresOID.int2 }) else { return }
        for case let position? in values.map(\.constant) where position >= 0 { analysis.meanings[position] = .cast("int4") }
    }

    /// The one that all have. A char(n) keeps its length beside NULL, too: its blanks are not stored, and come from that.
    static func modifier(of values: [Typed], as type: UInt32) -> Int32 {
        let types = values.filter { type != PostgresOID.bpchar || !$0.isNull }.map(\.type)
        guard case let first?? = types.first, first.oid == type, types.allSatisfy({ $0 == first }) else { return -1 }
        return first.modifier
    }
}
