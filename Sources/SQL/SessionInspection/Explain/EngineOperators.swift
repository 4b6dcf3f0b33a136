internal import Base

/// The engine's operators and facts in PostgreSQL's words.
enum EngineOperators {
    private static let names = [
        "TOP_N": "Top-N Sort", "ORDER_BY": "Sort", "STREAMING_LIMIT": "Limit", "LIMIT": "Limit", "LIMIT_PERCENT": "Limit", "FILTER": "Filter",
        "HASH_GROUP_BY": "HashAggregate", "PERFECT_HASH_GROUP_BY": "HashAggregate", "PARTITIONED_AGGREGATE": "GroupAggregate",
        "UNGROUPED_AGGREGATE": "Aggregate", "STREAMING_AGGREGATE": "GroupAggregate", "WINDOW": "WindowAgg", "STREAMING_WINDOW": "WindowAgg", "UNION": "Append",
        "CROSS_PRODUCT": "Nested Loop", "CTE": "CTE", "CTE_SCAN": "CTE Scan", "RECURSIVE_CTE": "Recursive Union", "REC_CTE_SCAN": "WorkTable Scan",
        "RECURSIVE_CTE_SCAN": "WorkTable Scan", "UNNEST": "ProjectSet", "EMPTY_RESULT": "Result", "DUMMY_SCAN": "Result", "COLUMN_DATA_SCAN": "Values Scan",
        "DELIM_SCAN": "Correlated Scan", "RESERVOIR_SAMPLE": "Sample", "STREAMING_SAMPLE": "Sample",
    ]

    private static let joins = [
        "HASH_JOIN": "Hash", "NESTED_LOOP_JOIN": "Nested Loop", "BLOCKWISE_NL_JOIN": "Nested Loop", "PIECEWISE_MERGE_JOIN": "Merge", "IE_JOIN": "Range",
        "ASOF_JOIN": "Asof", "LEFT_DELIM_JOIN": "Correlated", "RIGHT_DELIM_JOIN": "Correlated", "POSITIONAL_JOIN": "Positional",
    ]

    /// "Hash Left Join" of HASH_JOIN and LEFT; an operator without a word here by its own, as "Some Operator".
    static func name(_ kind: String, _ join: String?) -> String {
        if let way = joins[kind] {
            guard let join, join != "INNER" else { return way == "Nested Loop" ? way : way + " Join" }
            return "\(way) \(titled(join)) Join"
        }
        return names[kind] ?? titled(kind)
    }

    private static func titled(_ word: String) -> String {
        word.split(separator: "_").map { $0.prefix(1).uppercased() + $0.dropFirst().lowercased() }.joined(separator: " ")
    }

    /// nil for what the node says elsewhere.
    static func detail(_ kind: String, _ name: String, _ values: [String]) -> PlanNode.Detail? {
        guard values.contains(where: { !$0.isEmpty }) else { return nil }
        switch name {
        case "Estimated Cardinality", "Relation", "Projections", "Join Type", "Function": return nil
        // Paths of the server are not a tenant's to see.
        case "Filename(s)": return nil
        case "Filters": return .init("Filter", values)
        case "Expression": return .init("Filter", values)
        case "Order By": return .init("Sort Key", values)
        case "Groups": return .init("Group Key", values)
        case "Conditions": return .init(kind == "HASH_JOIN" ? "Hash Cond" : "Join Filter", values)
        case "Top": return .init("Limit", values)
        default: return .init(name, values)
        }
    }
}
