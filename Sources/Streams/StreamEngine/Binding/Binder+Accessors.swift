// Streams of plan versions before the sixth read JSON paths and negative subscripts as DuckDB does, also in PostgreSQL's
// dialect. New ones refuse such constants: they would give NULL where their authors have got values until now.
internal import Base
internal import Columnar
internal import SQLPlanning

extension FunctionCall {
    /// `doc->'$.a'` or `doc->>'$[0]'`. A text such as '$ref' is a key.
    var hasJSONPath: Bool {
        guard ["`->", "`->>"].contains(name), case .constant(.string(let key), _)? = arguments.last?.kind else {
            return false
        }
        return key == "$" || key.hasPrefix("$.") || key.hasPrefix("$[")
    }
}

extension Binder {
    func refuseDuckDBAccessors(in expression: Expression) throws(LeibrixError) {
        guard scope.library?.hasDuckDBAccessors == true, scope.planVersion.isAtLeast(.sixth) else { return }
        var open: [Expression] = [expression]
        while let part = open.popLast() {
            open += part.children
            guard case .call(let call) = part.kind else { continue }
            if call.hasJSONPath {
                throw Self.unsupported(
                    "a JSON path after -> or ->>", part,
                    hint: "Write doc->'a'->0, or json_extract(doc, '$.a[0]') and json_extract_string.")
            }
            guard ["lbx_part", "lbx_slice"].contains(call.name), let list = call.arguments.first,
                call.arguments.dropFirst().contains(where: Self.isNegative), (try? bind(list))?.type.isList != false
            else { continue }
            throw Self.unsupported(
                "a negative subscript", part, hint: "Write list_extract(list, -1) or list_slice to count from the end.")
        }
    }

    private static func isNegative(_ subscriptValue: Expression) -> Bool {
        switch subscriptValue.kind {
        case .constant(.integer(let number), _): number < 0
        case .call(let call): call.name == "-" && call.arguments.count == 1
        default: false
        }
    }

    /// The library's SQL for such a call, from that of its arguments; nil for other calls.
    func duckDBAccessor(_ call: FunctionCall, _ texts: [String]) -> String? {
        guard scope.library?.hasDuckDBAccessors == true, !scope.planVersion.isAtLeast(.sixth) else { return nil }
        let list = texts.joined(separator: ", ")
        switch (call.name, texts.count) {
        case ("`->", 2) where call.hasJSONPath: return "json_extract(\(list))"
        case ("`->>", 2) where call.hasJSONPath: return "json_extract_string(\(list))"
        case ("lbx_slice", 3): return "array_slice(\(list))"
        case ("lbx_part", 2): return "system.pg_catalog.lbx_part_from_end(\(list))"
        default: return nil
        }
    }
}
