internal import Base
internal import Catalog
internal import Columnar
internal import Doorway
internal import SQLSyntax
internal import SessionLink
internal import ValueFormats

/// A statement with what the server has said about it, and the values bound to it.
struct FlightStatement {
    let sql: String
    var transaction: String?
    /// Set if it was prepared without a transaction while one was open: then the client wants it to commit by itself.
    var avoidsTransactions: Bool = false
    /// Whether a statement that returns rows may also change something.
    private(set) var mayHaveEffects: Bool = false
    /// Those under which it was last described.
    private(set) var settings: SettingValues = SettingValues()
    private var inferredTypes: [UInt32] = []
    /// The places of the parameters that stand beside a timestamp of nanoseconds.
    private(set) var nanosecondParameters: Set<Int> = []
    private(set) var types: [UInt32] = []
    private(set) var returnsRows = false
    private(set) var rows: [RelayedSession.Parameters] = [[]]
    private var valueBytes = 0

    init(_ sql: String, transaction: String?) { (self.sql, self.transaction) = (sql, transaction) }

    var bytes: Int { sql.utf8.count + valueBytes }
    var hasParameters: Bool { !inferredTypes.isEmpty }

    /// The keywords and names, in lower case.
    var words: [String] { (try? SQLText(sql)).map { $0.tokens.compactMap($0.name) } ?? [] }

    mutating func describe(_ session: RelayedSession) async throws(LeibrixError) {
        let (parameters, columns) = try await session.describe(sql)
        (inferredTypes, returnsRows) = (parameters, columns != nil)
        nanosecondParameters = session.nanosecondParameters
    }

    /// Call it after `resultSchema`: which function is called may depend on the types of the bound values.
    mutating func noteReports(_ session: RelayedSession) {
        mayHaveEffects = session.mayHaveEffects == true
        settings = session.report?.current ?? SettingValues()
    }

    var parameterSchema: [UInt8] {
        ArrowMessage.schema(
            inferredTypes.enumerated().map { ResultColumn("$\($0 + 1)", PostgresType[$1]?.dataType ?? .varchar) })
    }

    /// Plans the statement and runs nothing.
    func resultSchema(_ session: RelayedSession) async throws(LeibrixError) -> [UInt8] {
        try await session.execute(sql, types: types, [inferredTypes.map { _ in nil }], as: .schema)
        let schema = try await session.nextArrowMessage()
        try await session.drain()
        return schema ?? ArrowMessage.schema([])
    }

    /// Forgets the bound values and takes the types of new ones.
    mutating func bind(_ fields: [ArrowField]) throws(LeibrixError) {
        guard fields.count == inferredTypes.count else {
            throw LeibrixError(
                .invalidValue, "the statement has \(inferredTypes.count) parameters, and \(fields.count) were bound",
                hint: "Send one column for each parameter.")
        }
        let integers: [DataType?] = [.smallInt, .integer, .bigInt]
        // Like constants, texts take the type that their place needs, and integers its width.
        types = zip(fields, inferredTypes).map { field, inferred in
            let fits = integers.contains(field.type) && integers.contains(PostgresType[inferred]?.dataType)
            return fits || field.type == .varchar ? 0 : field.type.postgres.oid
        }
        // Declared as a timestamp, it would be rounded to microseconds.
        for place in fields.indices where nanosecondParameters.contains(place) && fields[place].type == .timestamp {
            types[place] = 0
        }
        (rows, valueBytes) = (fields.isEmpty ? [[]] : [], 0)
    }

    mutating func append(_ more: [RelayedSession.Parameters]) {
        rows += more
        // Each value is an allocation of its own.
        valueBytes += more.joined().reduce(0) { $0 + 96 + ($1?.count ?? 0) }
    }
}
