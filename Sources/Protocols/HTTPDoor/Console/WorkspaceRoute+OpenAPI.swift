internal import Base
internal import Workspace

extension WorkspaceRoute {
    var operation: OpenAPI.Operation {
        let noun = kind.map { "a saved \($0.rawValue)" } ?? "an uploaded file"
        let object: JSON = ["type": "object"]
        let list: JSON = ["type": "array", "items": object]
        var operation = OpenAPI.Operation(
            method: method, path: template, id: "\(action.rawValue)-\(collection)", tag: "workspace",
            summary: "Delete \(noun)", response: [OpenAPI.media(action == .list && kind != nil ? list : object)])
        switch action {
        case .delete: break
        case .list: operation.summary = "List the tenant's \(collection.split(separator: "-").joined(separator: " "))"
        case .save:
            operation.summary = "Create or replace \(noun)"
            operation.request = [Self.savedItem(example: kind == .page ? "from=orders&range=7d" : "SELECT 1")]
        case .upload:
            operation.summary = "Upload a file, or a part of one"
            operation.request = [OpenAPI.media(OpenAPI.string, type: "application/octet-stream", example: "id\n1\n")]
            operation.parameters = [
                Self.parameter("size", "integer", "Bytes of the whole file; by default those of the body."),
                Self.parameter("offset", "integer", "Where this part begins in the file."),
                Self.parameter("id", "string", "From the answer to the first part."),
                Self.parameter("replace", "boolean", "Whether a file of this name may be replaced."),
            ]
        }
        return operation
    }

    static func parameter(_ name: JSON, _ type: JSON, _ description: JSON) -> JSON {
        ["name": name, "in": "query", "description": description, "schema": ["type": type]]
    }

    private static func savedItem(example: JSON) -> JSON.Member {
        let properties: JSON = [
            "name": OpenAPI.described("string", "Unique in the tenant."),
            "content": OpenAPI.described("string", "A query's SQL, or what follows the ? in an Explore page's URL."),
            "replace": OpenAPI.described("boolean", "Whether an item of this name may be replaced."),
        ]
        return OpenAPI.media(
            OpenAPI.object(properties, required: ["name", "content"]), example: ["name": "Example", "content": example])
    }
}
