// A call runs in a session of its own, as its caller, so grants, policies and limits need no code here.
package import Base
package import Doorway
package import ExploreSQL

/// What a call needs beside its session.
package struct ToolContext {
    let tenant: String
    /// A relation's model in Explore, which is empty if it has none.
    let model: (RelationName) async throws(LeibrixError) -> ModelFile

    package init(tenant: String, model: @escaping (RelationName) async throws(LeibrixError) -> ModelFile) {
        (self.tenant, self.model) = (tenant, model)
    }
}

package struct ToolCall: Sendable {
    let tool: Tool
    let arguments: JSON
    let envelope: Envelope

    /// The caller's session, which no statement can make writable.
    package static func opening(for login: SessionOpening) -> SessionOpening {
        var opening: SessionOpening = login
        opening.door = SessionOpening.mcpProtocol
        opening.settings += [("application_name", "mcp"), ("transaction_read_only", "on")]
        return opening
    }

    /// A statement that names what the call reads, by which a gateway chooses a worker.
    package var routingSQL: String? {
        switch tool {
        case .listRelations: nil
        case .query: arguments["sql"]?.string
        case .explain: arguments["sql"]?.string.map { "EXPLAIN " + $0 }
        // These read the catalog too, which a replica would refuse, and EXPLAIN is never sent to one.
        case .describe, .queryMeasures: arguments["relation"]?.string.map { "EXPLAIN TABLE " + $0 }
        }
    }

    /// A failure is the tool's result, unless `isRetried` says that a gateway should send the request elsewhere.
    package func answer(in session: some DoorSession, _ context: ToolContext, isRetried: (LeibrixError) -> Bool)
        async throws(LeibrixError) -> MCPReply
    {
        let statements = ReadOnlySession(session)
        do throws(LeibrixError) {
            let result: JSON = try await run(statements, context)
            statements.record(self, error: nil)
            return reply(result, isError: false)
        } catch {
            if isRetried(error) { throw error }
            try? await session.endImplicitTransaction(failed: true).finished()
            statements.record(self, error: error)
            return reply(Self.result(of: error), isError: true)
        }
    }

    private func run(_ session: ReadOnlySession<some DoorSession>, _ context: ToolContext) async throws(LeibrixError)
        -> JSON
    {
        let given = try ToolArguments(arguments, of: tool)
        let catalog = RelationCatalog(session: session)
        switch tool {
        case .listRelations:
            return try await catalog.list(matching: try given.optionalString("search") ?? "")
        case .describe:
            let name = try RelationName(sql: try given.string("relation"))
            return try await catalog.describe(name, sampleRows: try given.count("sample_rows"), context)
        case .query:
            let rowsMax: Int = try given.count("max_rows")
            return try await session.table(try session.admit(try given.string("sql")), rowsMax: rowsMax).json
        case .explain:
            let sql: String = try session.admit(try given.string("sql"))
            do throws(LeibrixError) {
                return try await session.table(Self.explainPrefix + sql, rowsMax: MCPLimits.rowsMax).json
            } catch {
                throw LeibrixError(
                    error.code, error.message, detail: error.detail, hint: error.hint,
                    position: error.position.map { max($0 - Self.explainPrefix.count, 1) }, sqlState: error.sqlState)
            }
        case .queryMeasures:
            let name = try RelationName(sql: try given.string("relation"))
            let (query, rowsMax) = (try MeasureQuery(given), try given.count("max_rows"))
            let resolver = FieldResolver(try await catalog.require(name), lookup: catalog.find)
            let model: ModelFile = try await context.model(name)
            var time: String? = query.timeField ?? model.json["time"]?.string
            if time == nil, query.grain != nil {
                time = try await catalog.freshness(of: name, tenant: context.tenant)["time_column"]?.string
            }
            // One more row shows whether there are more.
            let sql: String = try await query.sql(model, timeField: time, limit: rowsMax + 1, resolver)
            let table: JSON = try await session.table(sql, rowsMax: rowsMax).json
            return .object((table.members ?? []) + [JSON.Member("sql", .clipped(sql))])
        }
    }

    private static let explainPrefix = "EXPLAIN ROUTE "

    private static func result(of error: LeibrixError) -> JSON {
        .compact([
            "error": .clipped(error.message), "code": .string(error.code.rawValue), "sqlstate": .string(error.sqlState),
            "detail": .clipped(error.detail), "hint": .clipped(error.hint),
            "position": .optional(error.position.map { Int64($0) }),
        ])
    }

    private func reply(_ result: JSON, isError: Bool) -> MCPReply {
        let text: JSON = ["type": "text", "text": .string(result.text())]
        return envelope.reply([
            .init("content", [text]), .init("structuredContent", result), .init("isError", .bool(isError)),
        ])
    }
}
