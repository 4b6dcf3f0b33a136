internal import Base

extension ModelRoute {
    var operation: OpenAPI.Operation {
        var operation = OpenAPI.Operation(
            method: rawValue, path: Self.template, id: "\(self)-model", tag: "workspace",
            summary: "Delete a relation's model", response: [OpenAPI.media(["type": "object"])])
        switch self {
        case .delete: break
        case .read:
            operation.summary = "Read a relation's model"
            operation.parameters = [
                WorkspaceRoute.parameter("parsed", "boolean", "Adds its parsed expressions, for the console.")
            ]
        case .write:
            let measure: JSON = ["name": "revenue", "sql": "sum(price * quantity)", "format": "EUR"]
            operation.summary = "Create or replace a relation's model"
            operation.request = [OpenAPI.media(Self.schema, example: ["measures": .array([measure])])]
            operation.parameters = [WorkspaceRoute.parameter("dry_run", "boolean", "Checks it and saves nothing.")]
        }
        return operation
    }

    private static var schema: JSON {
        let format = OpenAPI.described("string", "integer, decimal, percent, or a currency's code.")
        let measure = OpenAPI.object(
            ["name": OpenAPI.string, "label": OpenAPI.string, "sql": OpenAPI.string, "format": format],
            required: ["name", "sql"])
        let column = OpenAPI.object(
            ["label": OpenAPI.string, "format": format, "hidden": ["type": "boolean"]], required: [])
        let properties: JSON = [
            "time": OpenAPI.described("string", "The default time column."),
            "measures": ["type": "array", "items": measure],
            "columns": ["type": "object", "additionalProperties": column],
        ]
        return OpenAPI.object(properties, required: [])
    }
}
