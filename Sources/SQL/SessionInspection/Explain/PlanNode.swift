internal import Base

/// One operator of a plan as EXPLAIN shows it, whoever made the plan: the engine, an index, or the session for a change.
struct PlanNode: Sendable {
    struct Detail: Sendable {
        let name: String
        let values: [String]

        init(_ name: String, _ values: [String]) {
            self.name = name
            self.values = values
        }

        init(_ name: String, _ value: String) { self.init(name, [value]) }
    }

    /// "Hash Join", "Columnar Scan": PostgreSQL's word where it has one.
    var name: String
    /// What the operator reads, behind its name: "using a_pkey on a".
    var target = ""
    var details: [Detail] = []
    var rowsPlanned: Int64?
    var rowsActual: Int64?
    /// Time of all threads in this operator alone.
    var actualMS: Double?
    var children: [PlanNode] = []
    /// Shown by VERBOSE alone.
    var output: [String] = []
    /// In FORMAT json, beside the details: "Relation Name" and the like.
    var properties: [Detail] = []
}

