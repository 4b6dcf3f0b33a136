// The privilege REFRESH, which only datasets have. GRANT ALL leaves it out, and REVOKE ALL takes it away.
internal import Base
internal import Catalog
internal import SQLSyntax
internal import SessionCore

extension AccessHandler {
    /// nil unless the statement names REFRESH.
    func performWithRefresh(_ grant: GrantStatement, revokes: Bool, _ parsed: ParsedQuery) async throws(LeibrixError)
        -> SQLExecution?
    {
        let words: [String] = grant.privilege.relationPrivileges
        guard words.contains("REFRESH") else { return nil }
        let tag: String = revokes ? "REVOKE" : "GRANT"
        try context.privileges.authorize(tag: "\(tag) REFRESH", isTransactional: true)
        var reading: GrantStatement = grant
        var isOfSchemas: Bool = false
        switch grant.privilege {
        case .relation(_, let names): reading.privilege = .relation("SELECT", names)
        case .allRelations(_, let schemas, _):
            (reading.privilege, isOfSchemas) = (.allRelations("SELECT", schemas: schemas, areSequences: false), true)
            for schema in schemas { try requireSchema(schema) }
        default: return nil
        }
        let (datasets, others) = try split(reading, revokes: revokes)
        guard others == nil || isOfSchemas, !grant.isOption, Set(words).isSubset(of: ["SELECT", "REFRESH"]) else {
            throw LeibrixError(
                .notSupported, "REFRESH is a privilege of datasets, beside SELECT alone and without a grant option",
                hint: "Write \(tag) REFRESH ON DATASET name, or ON ALL DATASETS IN SCHEMA name.",
                position: grant.position)
        }
        let roles: [String] = try roles(grant.users, revokes: revokes)
        func apply() async throws(LeibrixError) -> [LeibrixError] {
            for dataset in datasets {
                try await change(dataset) { revokes ? $0.refreshers.subtract(roles) : $0.refreshers.formUnion(roles) }
            }
            return []
        }
        guard words.contains("SELECT") else { return try await context.administering(parsed, tag: tag, apply) }
        _ = try await apply()
        if let done = try await perform(reading, revokes: revokes, parsed) { return done }
        try await context.server.configuration.cluster?.willDefine()
        return try await GrantHandler(context).changePrivileges(reading, revokes: revokes, parsed)
    }

    private func requireSchema(_ name: Identifier) throws(LeibrixError) {
        guard context.tableCatalog.schema(name.name) == nil, name.name != TableCatalog.publicSchema,
            !context.datasetDirectory.all.contains(where: { $0.spec.relationPath.schema == name.name })
        else { return }
        throw LeibrixError(
            .undefinedObject, "schema \"\(name.name)\" does not exist", hint: "SHOW DATASETS lists their schemas.",
            position: name.position, sqlState: "3F000")
    }
}

extension GrantStatement.Privilege {
    /// In capitals. Empty unless the statement is about relations.
    var relationPrivileges: [String] {
        switch self {
        case .relation(let words, _), .allRelations(let words, _, areSequences: false):
            words.split(separator: ", ").map(String.init)
        default: []
        }
    }
}
