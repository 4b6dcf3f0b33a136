// PostgreSQL's log omits generated columns. Snapshots and verifications read them at the source, and for the log's rows
// they are computed here, by a query over each batch of rows:
//
//   SELECT CAST((price * qty) AS int4) FROM (
//     SELECT CAST(c0 AS int8) AS lbx_row, CAST(c1 AS int4) AS price, CAST(c2 AS int4) AS qty
//     FROM unnest($1, $2, $3) AS given (c0, c1, c2)) AS inputs ORDER BY lbx_row
internal import Base
internal import Catalog
internal import Columnar
internal import SQLSyntax

struct GeneratedColumns {
    private let statements: BlockingStatements
    private let owner: String
    /// Places in a row.
    private let inputs: [Int]
    private let outputs: [Int]
    private let query: String

    /// For the rows of a mirror's table. nil where it has no generated column.
    init?(of mirror: MirroredTable, _ statements: BlockingStatements) {
        let described = mirror.source.mirroredColumns
        guard described.contains(where: { $0.generation != nil }) else { return nil }
        var table = mirror.source
        table.columns = mirror.table.columns.compactMap { column in described.first { $0.name == column.name } }
        self.init(table, owner: mirror.table.owner, statements)
    }

    /// For rows that have the table's columns.
    init(_ table: SourceTable, owner: String, _ statements: BlockingStatements) {
        let columns = table.columns
        let outputs = columns.indices.filter { columns[$0].generation != nil }
        let read = Set(outputs.flatMap { table.inputs(of: columns[$0]) }.map(\.name))
        let inputs = columns.indices.filter { read.contains(columns[$0].name) }
        let values = outputs.map { place -> String in
            let value = "CAST((\(columns[place].generation ?? "")) AS \(columns[place].typeName))"
            // A char(n) is stored without its trailing blanks.
            return columns[place].paddedLength == nil ? value : "CAST(\(value) AS text)"
        }
        var given = ["CAST(c0 AS int8) AS lbx_row"]
        for (number, place) in inputs.enumerated() {
            given.append("CAST(c\(number + 1) AS \(columns[place].typeName)) AS \(sqlIdentifier(columns[place].name))")
        }
        let parameters = given.indices.map { "$\($0 + 1)" }.joined(separator: ", ")
        let aliases = given.indices.map { "c\($0)" }.joined(separator: ", ")
        query = """
            SELECT \(values.joined(separator: ", ")) FROM (SELECT \(given.joined(separator: ", "))
            FROM unnest(\(parameters)) AS given (\(aliases))) AS inputs ORDER BY lbx_row
            """
        (self.statements, self.owner, self.inputs, self.outputs) = (statements, owner, inputs, outputs)
    }

    /// The rows with their generated values. Throws `incompatibleSchema` where an expression fails.
    func completing(_ rows: [[Value]]) throws(LeibrixError) -> [[Value]] {
        if rows.isEmpty { return rows }
        let numbers: [Value] = rows.indices.map { .string(String($0)) }
        let parameters = [numbers] + inputs.map { place in rows.map { Value.optional($0[place].inputText) } }
        let (query, owner) = (query, owner)
        let computed: [[Value]]
        do throws(LeibrixError) {
            computed = try statements.wait { (server) async throws(LeibrixError) in
                try await server.rows(of: query, parameters: parameters, as: owner)
            }
        } catch {
            guard error.isOfStatement else { throw error }
            throw LeibrixError(.incompatibleSchema, "its expression fails here: \(error.message)")
        }
        guard computed.count == rows.count else { throw LeibrixError(.internal, "a generated column lacks values") }
        var rows = rows
        for (number, values) in computed.enumerated() {
            for (place, value) in zip(outputs, values) { rows[number][place] = value }
        }
        return rows
    }
}

extension Replication {
    /// Decides which generated columns of a new description are computed here. An earlier decision holds until a column
    /// changes, because making one needs a lock at the source.
    func addGeneratedColumns(to table: inout SourceTable, earlier: SourceTable?, owner: String) throws(LeibrixError) {
        table.keepsDefinitions = true
        let candidates = exchange(&table.computable, with: [])
        if candidates.isEmpty { return }
        var facts = [String(table.identity.prefix { $0 != " " })]
        for column in table.columns { facts += [column.name, column.declared] }
        for column in candidates { facts += [column.name, column.declared] + column.invariants.sorted() }
        table.computableVersion = String(TableID.derived(from: facts))
        var expressions: [Int: String] = [:]
        if let earlier, earlier.computableVersion == table.computableVersion {
            for column in earlier.columns { expressions[column.number ?? 0] = column.generation }
            table.omissions = earlier.omissions
        } else {
            expressions = try source.generationExpressions(of: table)
            for var column in candidates {
                column.generation = expressions[column.number ?? 0].map(column.collations.adapted)
                // One that an earlier release has accepted stays, and is listed.
                let isStored = earlier?.columns.contains { $0.number == column.number && $0.generation != nil } == true
                if let use = column.collations.rows, !isStored {
                    table.omissions[column.name] = "its expression \(use)"
                } else {
                    table.omissions[column.name] = try obstacle(toComputing: column, in: table, owner: owner)
                }
            }
        }
        for var column in candidates where table.omissions[column.name] == nil {
            column.generation = expressions[column.number ?? 0].map(column.collations.adapted)
            table.generatedColumns?[column.number ?? 0] = nil
            table.columns.append(column)
        }
        table.columns.sort { ($0.number ?? 0) < ($1.number ?? 0) }
    }

    /// Computes the column for some of the source's rows, and compares.
    private func obstacle(toComputing column: SourceTable.Column, in table: SourceTable, owner: String)
        throws(LeibrixError) -> String?
    {
        guard let expression = column.generation, let text = try? SQLText(expression) else {
            return "its expression cannot be read"
        }
        var sample = table
        sample.columns = table.inputs(of: column) + [column]
        // The source qualifies every name that is not built in.
        if text.tokens.contains(where: { $0.kind == .dot }) || sample.columns.contains(where: { $0.labels != nil }) {
            return "its expression uses a function or type that is not built in"
        }
        // An empty table has no sample that would show these.
        for input in table.inputs(of: column) {
            if let type = input.lostType { return "its expression reads the type \(type), which is text here" }
            if input.isMoney, expression.contains("/") { return "its expression divides money, which is numeric here" }
        }
        do throws(LeibrixError) {
            let rows = try source.sampleRows(of: sample)
            let nulls = sample.columns.map { _ in Value.null }
            let computed = try GeneratedColumns(sample, owner: owner, statements).completing(rows + [nulls])
            let isEqual = zip(rows, computed).allSatisfy { $0.map(RowMapping.hashable) == $1.map(RowMapping.hashable) }
            return isEqual ? nil : "its expression has other values here than at the source"
        } catch {
            guard error.code == .incompatibleSchema else { throw error }
            return error.message
        }
    }
}

extension SourceTable {
    /// The columns that a generated one reads.
    func inputs(of column: Column) -> [Column] {
        guard let expression = column.generation, let text = try? SQLText(expression) else { return [] }
        let places = text.tokens.indices.filter { place in
            text.token(at: place - 1).kind != .cast && text.token(at: place + 1).kind != .leftParen
        }
        let names = Set(places.compactMap { text.name(text.tokens[$0]) })
        return columns.filter { $0.generation == nil && names.contains($0.name) }
    }
}

extension SourceTable.Column {
    fileprivate var typeName: String { paddedLength.map { "char(\($0))" } ?? type.castName }
}

extension DataType {
    /// In PostgreSQL's dialect.
    fileprivate var castName: String {
        switch self {
        case .list(let element): element.castName + "[]"
        case .decimal(let width, let scale): "numeric(\(width), \(scale))"
        case .alias(let name, _) where self != .numeric: name
        default: PostgresType[postgres.oid]?.name ?? "text"
        }
    }
}

extension Value {
    /// What a cast to its type reads. nil for NULL.
    fileprivate var inputText: String? {
        if isNull { return nil }
        guard case .list(let items) = self else { return shownText }
        let elements = items.map { $0.inputText?.enclosedWithBackslashes(in: "\"") ?? "NULL" }
        return "{" + elements.joined(separator: ",") + "}"
    }
}
