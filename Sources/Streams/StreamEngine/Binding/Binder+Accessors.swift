// The exception to PostgreSQL's dialect in queries over a source: JSON paths and negative subscripts are DuckDB's.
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
    /// The library's SQL for such a call, from that of its arguments; nil for other calls.
    func duckDBAccessor(_ call: FunctionCall, _ texts: [String]) -> String? {
        guard scope.library?.hasDuckDBAccessors == true else { return nil }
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
