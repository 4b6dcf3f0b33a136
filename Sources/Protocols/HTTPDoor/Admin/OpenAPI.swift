// The OpenAPI 3.1 document at /openapi.json.
internal import Base

enum OpenAPI {
    struct Operation {
        var method: String
        var path: String
        var id: String
        var tag: String
        var summary: String
        /// Media types with their schemas.
        var request: [JSON.Member] = []
        var status = 200
        var response: [JSON.Member]
        var needsBody: Bool = true
        var needsLogin = true
        /// Those in the URL's query.
        var parameters: [JSON] = []
    }

    static let text: String = {
        var workspace = WorkspaceRoute.all.map(\.operation) + ModelRoute.allCases.map(\.operation)
        workspace += PublicationRoute.allCases.map(\.operation)
        let operations = statements + AdminRoute.all.map(operation) + workspace + [EmbeddedPage.operation] + monitoring
        var paths: [JSON.Member] = []
        for path in operations.map(\.path) where !paths.contains(where: { $0.name == path }) {
            let methods = operations.filter { $0.path == path }.map { JSON.Member($0.method.lowercased(), $0.json) }
            paths.append(.init(path, .object(methods)))
        }
        let schemes: JSON = [
            "basic": ["type": "http", "scheme": "basic"],
            "bearer": ["type": "http", "scheme": "bearer", "bearerFormat": "JWT"],
        ]
        let document: JSON = [
            "openapi": "3.1.0", "info": ["title": "Leibrix", "version": "1"], "paths": .object(paths),
            "components": ["securitySchemes": schemes, "schemas": ["Error": error]],
        ]
        return document.text(indent: true) + "\n"
    }()

    static let string: JSON = ["type": "string"]
    private static let integer: JSON = ["type": "integer"]
    private static let anyObject: JSON = ["type": "object"]
    private static let optionalString: JSON = ["type": ["string", "null"]]
    private static let error = object(
        [
            "error": string, "code": string, "sqlstate": string, "hint": optionalString, "detail": string,
            "position": integer,
        ],
        required: ["error", "code", "sqlstate"])

    static func object(_ properties: JSON, required: [String]) -> JSON {
        [
            "type": "object", "properties": properties, "required": .array(required.map { .string($0) }),
            "additionalProperties": false,
        ]
    }

    private static func array(_ items: JSON) -> JSON { ["type": "array", "items": items] }

    static func described(_ type: JSON, _ description: JSON) -> JSON {
        ["type": type, "description": description]
    }

    static func media(_ schema: JSON, type: String = "application/json", example: JSON = .null) -> JSON.Member {
        .init(type, example.isNull ? ["schema": schema] : ["schema": schema, "example": example])
    }

    private static var statements: [Operation] {
        let query: JSON = [
            "sql": described("string", "One statement."),
            "params": described(["array", "null"], "Values of $1, $2 and so on."),
            "settings": described(["object", "null"], "Session settings, such as statement_timeout."),
            "numbers": ["enum": ["number", "text"], "description": "With text, bigint and numeric come as strings."],
            "max_rows": ["type": "integer", "minimum": 1, "description": "Stops after this many rows."],
            "statistics": described("boolean", "Adds the time, route and command tag to the answer."),
        ]
        let result: JSON = [
            "columns": array(object(["name": string, "type": string], required: ["name", "type"])),
            "rows": array(["type": "array"]), "rows_affected": integer, "truncated": ["type": "boolean"],
            "warnings": array(["type": "object"]),
            "statistics": object(
                ["command": string, "route": optionalString, "elapsed_ms": ["type": "number"]], required: []),
        ]
        let example: JSON = ["sql": "SELECT $1::integer + 1 AS answer", "params": [41]]
        let otherFormats = ResultFormat.negotiable.dropFirst().map { media([:], type: $0.mediaType) }
        return [
            Operation(
                method: "POST", path: HTTPPaths.query, id: "query", tag: "statements", summary: "Run a statement",
                request: [media(object(query, required: ["sql"]), example: example)],
                response: [media(object(result, required: ["columns", "rows", "rows_affected"]))] + otherFormats),
            Operation(
                method: "POST", path: HTTPPaths.sources + "{name}", id: "insert_rows", tag: "statements",
                summary: "Insert rows into a source or table",
                request: [
                    media(anyObject, example: ["id": 1]), media(string, type: "application/x-ndjson"),
                    media(string, type: "text/csv"),
                ],
                status: 202,
                response: [
                    media(
                        object(
                            ["rows": integer, "ignored": array(string), "missing": array(string)], required: ["rows"]))
                ]),
        ]
    }

    private static var monitoring: [Operation] {
        let summaries = [
            ("health", "Whether the process runs"), ("ready", "Whether it can answer statements"),
            ("status", "Its state as JSON"), ("metrics", "Prometheus metrics"),
        ]
        return summaries.map { name, summary in
            Operation(
                method: "GET", path: "/\(name)", id: name, tag: "monitoring", summary: summary,
                response: [name == "status" ? media(anyObject) : media(string, type: "text/plain")], needsLogin: false)
        }
    }

    private static var receipts: JSON {
        object(["command": string, "datasets": array(anyObject)], required: ["command", "datasets"])
    }

    private static func operation(_ route: AdminRoute) -> Operation {
        let (kind, action) = (route.kind.rawValue, route.action.rawValue)
        let id: String = route.action == .refreshTogether ? "refresh_datasets" : "\(action)_\(kind)"
        let (summary, response): (String, JSON) =
            switch route.action {
            case .list: ("List \(kind)s", array(anyObject))
            case .epochs: ("List a dataset's epochs", array(anyObject))
            case .refresh: ("Refresh a dataset", receipts)
            case .refreshTogether: ("Refresh several datasets, all or none", receipts)
            case .get: ("Get a \(kind)", anyObject)
            default:
                (
                    "\(action.prefix(1).uppercased())\(action.dropFirst()) a \(kind)",
                    object(["command": string], required: ["command"])
                )
            }
        return Operation(
            method: route.method, path: route.template, id: id, tag: "\(kind)s", summary: summary,
            request: route.members.isEmpty ? [] : [body(of: route)], status: route.successStatus,
            response: [media(response)], needsBody: route.action != .refresh)
    }

    private static func body(of route: AdminRoute) -> JSON.Member {
        let schemas: JSON = [
            "name": described("string", "Taken as it is written, like a quoted name in SQL."),
            "source": described("string", "catalog.table or catalog.namespace.table"),
            "query": described("string", "The continuous SELECT."),
            "options": described("object", "The options of the statement's WITH clause."),
            "datasets": array(string), "snapshot": described("string", "The snapshot to wait for and to publish."),
            "snapshots": described("object", "By dataset, the snapshot to wait for and to publish."),
            "full": described("boolean", "Reads all of the source."),
            "force": described("boolean", "Accepts a shrink beyond max_shrink. For administrators."),
        ]
        let example: JSON =
            switch route.kind {
            case .tenant: ["name": "acme", "options": ["memory": "2GB", "concurrency": 8]]
            case .catalog: ["name": "lake", "options": ["type": "parquet", "uri": "file:///data/lake"]]
            case .dataset where route.members.contains("full"): ["datasets": ["orders", "customers"], "full": false]
            case .dataset: ["name": "orders", "source": "lake.orders", "options": ["refresh": "1 minute"]]
            default: ["name": "large_trades", "query": "SELECT * FROM trades WHERE price > 100"]
            }
        func used(_ json: JSON) -> JSON { .object((json.members ?? []).filter { route.members.contains($0.name) }) }
        let required = route.members.filter {
            ["name", "source", "query", "datasets"].contains($0) || route.action == .alter
        }
        return media(object(used(schemas), required: required), example: used(example))
    }
}

extension OpenAPI.Operation {
    fileprivate var json: JSON {
        let errors = [
            OpenAPI.media(["$ref": "#/components/schemas/Error"]), OpenAPI.media(OpenAPI.string, type: "text/plain"),
        ]
        let responses: JSON = [
            String(status): ["description": "Success", "content": .object(response)],
            "default": [
                "description": "An error; plain text where the request reached no statement",
                "content": .object(errors),
            ],
        ]
        var members: [JSON.Member] = [
            .init("operationId", .string(id)), .init("tags", [.string(tag)]), .init("summary", .string(summary)),
        ]
        if path.contains("{name}") {
            let name: JSON = ["name": "name", "in": "path", "required": true, "schema": OpenAPI.string]
            members.append(.init("parameters", .array([name] + parameters)))
        }
        if !request.isEmpty {
            members.append(.init("requestBody", ["required": .bool(needsBody), "content": .object(request)]))
        }
        if needsLogin { members.append(.init("security", [["basic": []], ["bearer": []]])) }
        return .object(members + [.init("responses", responses)])
    }
}
