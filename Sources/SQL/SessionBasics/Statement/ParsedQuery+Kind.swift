internal import SQLSyntax

extension ParsedQuery {
    /// For leibrix.usage.
    package var kind: StatementKind {
        if onlyInspects { return .other }
        switch statement {
        case .query, .locking, .copy, .cursor(.declare), .cursor(.fetch): return .query
        case .change, .combined, .copyFrom, .procedure, .call: return .write
        case .administration(.refreshDataset), .stream(.refreshView): return .load
        case .table(.lock): return .other
        case .table, .administration, .stream, .extensions: return .ddl
        default: return .other
        }
    }
}
