// Names and values enter the statement quoted. Only a stream's query is SQL, which its caller could send to /query.
internal import Base
internal import RefreshRules

extension AdminRoute {
    /// Administrators of the server see every tenant's rows, but their statements reach only their own tenant's objects.
    private static let ownTenant = "tenant = (SELECT u.tenant FROM leibrix.users u WHERE u.name = session_user)"

    func query(for request: HTTPRequest) throws(LeibrixError) -> QueryRequest {
        let name = try Self.name(in: request.path)
        let object = "\(keyword) \(quoted(name))"
        switch action {
        case .list: return QueryRequest(sql: "\(selection) ORDER BY \(nameColumn)", format: .objects)
        case .get:
            let missing = "\(kind.rawValue) \"\(name)\" does not exist"
            return QueryRequest(
                sql: "\(selection) AND \(nameColumn) = \(sqlString(name)) LIMIT 1", format: .object(missing: missing))
        case .epochs: return QueryRequest(sql: "SHOW EPOCHS FROM \(quoted(name))", format: .objects)
        case .create: return command(try creation(try JSONBody(request, members: members)))
        case .alter:
            let options = try Self.options(try JSONBody(request, members: members))
            guard !options.isEmpty else { throw JSONBody.expected("options", "an object with what is to change") }
            return command("ALTER \(object) SET (\(options))")
        case .drop: return command("DROP \(object)")
        case .refresh where request.body.isEmpty:
            return QueryRequest(sql: RefreshRequest([.init(name)]).statement, format: .receipts)
        case .refresh, .refreshTogether:
            return QueryRequest(sql: try refresh(name, try JSONBody(request, members: members)), format: .receipts)
        }
    }

    private func refresh(_ name: String, _ body: JSONBody) throws(LeibrixError) -> String {
        // An Iceberg snapshot's id has more digits than some clients' numbers.
        func id(_ json: JSON) -> String? { json.string ?? json.integer.map { String($0) } }
        var targets: [RefreshRequest.Target] = [.init(name, snapshot: try body.optional("snapshot", "a text", id))]
        if action == .refreshTogether {
            let items: [JSON] = body["datasets"]?.array ?? []
            let names: [String] = items.compactMap(\.string)
            guard !items.isEmpty, names.count == items.count else {
                throw JSONBody.expected("datasets", "a list of names")
            }
            let snapshots: [JSON.Member] = try body.optional("snapshots", "an object", \.members) ?? []
            guard snapshots.allSatisfy({ names.contains($0.name) && id($0.value) != nil }) else {
                throw JSONBody.expected("snapshots", "with an id for some of those datasets")
            }
            targets = names.map { .init($0, snapshot: body["snapshots"]?[$0].flatMap(id)) }
        }
        return RefreshRequest(
            targets, isFull: try body.optional("full", "true or false", \.bool) ?? false,
            acceptsShrink: try body.optional("force", "true or false", \.bool) ?? false
        ).statement
    }

    private func command(_ sql: String) -> QueryRequest {
        QueryRequest(sql: sql, format: .command, successStatus: successStatus)
    }

    /// A dataset outside the schema public is listed, and named here, as `schema.name`.
    private func quoted(_ name: String) -> String {
        let splits = kind == .dataset ? 1 : 0
        let parts = name.unicodeScalars.split(separator: ".", maxSplits: splits, omittingEmptySubsequences: false)
        return parts.map { sqlIdentifier(String($0)) }.joined(separator: ".")
    }

    private var keyword: String { kind == .view ? "MATERIALIZED VIEW" : kind.rawValue.uppercased() }
    private var nameColumn: String { sqlIdentifier([.tenant: "name", .view: "stream"][kind] ?? kind.rawValue) }

    private var selection: String {
        switch kind {
        case .tenant: "SELECT * FROM leibrix.tenants WHERE true"
        case .stream, .view:
            "SELECT * FROM leibrix.streams WHERE \(Self.ownTenant) AND kind = '\(keyword.lowercased())'"
        default: "SELECT * FROM leibrix.\(kind.rawValue)s WHERE \(Self.ownTenant)"
        }
    }

    private func creation(_ body: JSONBody) throws(LeibrixError) -> String {
        var sql = "CREATE \(keyword) \(quoted(try body.string("name")))"
        if members.contains("query") { sql += " AS \(try body.string("query"))" }
        if members.contains("source") {
            sql += " FROM " + (try body.string("source")).parts(between: ".").map(sqlIdentifier).joined(separator: ".")
        }
        let options = try Self.options(body)
        return options.isEmpty ? sql : "\(sql) WITH (\(options))"
    }

    private static func options(_ body: JSONBody) throws(LeibrixError) -> String {
        let members = try body.optional("options", "an object", \.members) ?? []
        return try members.map { (member) throws(LeibrixError) in
            "\(sqlIdentifier(member.name)) = \(try literal(member.value))"
        }.joined(separator: ", ")
    }

    private static func literal(_ value: JSON) throws(LeibrixError) -> String {
        switch value {
        case .string(let text): sqlString(text)
        case .array(let items): "[\(try items.map(literal).joined(separator: ", "))]"
        case .object: throw JSONBody.expected("options", "with texts, numbers, booleans or lists as values")
        case .null, .bool, .integer, .number, .decimal: value.text()
        }
    }
}
