// The routes of a relation's model. Like those of saved items, they are answered in the process that serves the tenant.
internal import Base
internal import Columnar
internal import Doorway
internal import ExploreSQL
internal import Visitors
internal import Workspace

enum ModelRoute: String, CaseIterable {
    case read = "GET"
    case write = "POST"
    case delete = "DELETE"

    static let template = HTTPPaths.admin + "models/{name}"

    static func matching(_ path: String) -> [ModelRoute] { AdminRoute.template(of: path) == template ? allCases : [] }

    /// A model with its parsed expressions, as the console reads it.
    static func parsed(_ file: ModelFile) -> JSON { ["model": file.json, "expressions": file.expressions] }

    /// It is checked again, so that no stored text reaches a viewer unchecked. Without an item the model is empty.
    static func file(of item: JSON?) throws(LeibrixError) -> ModelFile {
        try ModelFile(try JSON.parse(item?["content"]?.string ?? "{}"))
    }

    func answer(_ request: HTTPRequest, _ opening: SessionOpening, _ session: some DoorSession, _ workspace: Workspace)
        async throws(LeibrixError) -> JSON
    {
        guard opening.database == HTTPLogin.database else {
            throw LeibrixError(
                .notSupported, "only relations of the database \(HTTPLogin.database) have models",
                hint: "Leave out the header Leibrix-Database.")
        }
        let relation = try RelationName(sql: try AdminRoute.name(in: request.path))
        switch self {
        case .read:
            let wantsParsed = try Self.flag("parsed", of: request)
            let item = try await workspace.withSavedItems(of: opening.user) { (items) throws(LeibrixError) in
                try items.find(.model, name: relation.sql)
            }
            guard item != nil || wantsParsed else {
                throw LeibrixError(.undefinedObject, "\(relation.sql) has no model", hint: "POST one to this path.")
            }
            let file = try Self.file(of: item)
            return wantsParsed ? Self.parsed(file) : file.json
        case .write:
            let isDryRun = try Self.flag("dry_run", of: request)
            let file = try ModelFile(try JSONBody(request, members: ["time", "measures", "columns"]).json)
            guard try await Self.exists(relation, session) else {
                throw LeibrixError(
                    .undefinedRelation, "relation \(relation.sql) does not exist", hint: "Create it before its model.")
            }
            let unknown: [String] = Self.unknownHiddenColumns(file, relation, session)
            if isDryRun { return Self.adding(unknown, to: Self.parsed(file)) }
            let isOwner = try await Self.exists(relation, session, where: Self.isOwned)
            let effects: [String] = try await workspace.withSavedItems(of: opening.user) {
                (items) throws(LeibrixError) in
                try items.setModel(of: relation.sql, to: file.json.text(), ownsRelation: isOwner)
            }
            return Self.adding(unknown + effects, to: Self.parsed(file))
        case .delete:
            let isOwner = try await Self.exists(relation, session, where: Self.isOwned)
            let effects: [String] = try await workspace.withSavedItems(of: opening.user) {
                (items) throws(LeibrixError) in
                try items.setModel(of: relation.sql, to: nil, ownsRelation: isOwner)
            }
            return Self.adding(effects, to: ["deleted": .string(relation.sql)])
        }
    }

    private static func adding(_ notices: [String], to answer: JSON) -> JSON {
        guard !notices.isEmpty else { return answer }
        return .object((answer.members ?? []) + [JSON.Member("notices", .array(notices.map { .string($0) }))])
    }

    /// A misspelled name hides nothing. It is no error, since a model may be written before its column exists.
    private static func unknownHiddenColumns(_ file: ModelFile, _ relation: RelationName, _ session: some DoorSession)
        -> [String]
    {
        let facts: RelationFacts? = try? session.relationInspector().facts(schema: relation.schema, name: relation.name)
        let known: Set<String> = Set((facts?.columns ?? []).map { $0.name.lowercased() })
        return file.hiddenFields.filter { !known.isEmpty && !$0.contains(".") && !known.contains($0.lowercased()) }.map
        {
            "\(relation.sql) has no column \"\($0.prefix(200))\" to hide"
        }
    }

    /// A misspelled `dry_run` must not save.
    static func flag(_ name: String, of request: HTTPRequest) throws(LeibrixError) -> Bool {
        let given = String(request.target.drop { $0 != "?" }.dropFirst())
        guard ["", "\(name)=true", "\(name)=false"].contains(given) else {
            throw LeibrixError(
                .invalidOption, "the URL's parameters cannot be read", hint: "The only one is \(name)=true or false.")
        }
        return given == "\(name)=true"
    }

    private static let isOwned = "pg_has_role(c.relowner, 'USAGE')"

    /// `condition` is SQL over the relation's row `c` of pg_class.
    static func exists(_ relation: RelationName, _ session: some DoorSession, where condition: String = "true")
        async throws(LeibrixError) -> Bool
    {
        let sql = """
            SELECT 1 FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
            WHERE n.nspname::text = $1::text AND c.relname::text = $2::text AND c.relkind IN ('r', 'p', 'v', 'm', 'f')
            AND \(condition)
            """
        return try await session.hasRows(sql, parameters: [.string(relation.schema), .string(relation.name)])
    }
}
