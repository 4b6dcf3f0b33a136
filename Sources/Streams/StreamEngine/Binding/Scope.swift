// The columns an expression may name.
internal import Base
internal import Columnar
internal import SQLPlanning

struct Scope: Sendable {
    struct Column: Hashable, Sendable {
        var relation: String?
        var name: String
        var type: DataType
        /// Known by its relation's name alone: USING has merged it with the other side's.
        var isHidden = false
    }

    var columns: [Column]
    /// Where a subquery's own columns begin: they hide those of the query around it.
    var innerStart: Int?
    /// The column with the time at which a row came.
    var arrival: Int?
    /// What evaluates expressions that the engine has no instructions for.
    var library: (any FunctionLibrary)?
    /// Whether TIMESTAMPTZ is of another zone than UTC.
    var hasOwnZone: Bool { library?.hasOwnZone ?? false }
    var planVersion: StreamPlanVersion { library?.planVersion ?? .current }
    /// What subqueries have been answered by.
    var answers: [Subquery: Scalar] = [:]
    /// The elements of lists, by the unnest() that asks for them.
    var elements: [Expression: Scalar] = [:]

    init(_ columns: [Column], innerStart: Int? = nil) {
        self.columns = columns
        self.innerStart = innerStart
    }

    /// The column of that name, the last part its own, one before it its relation's.
    func find(_ names: [String], _ location: Int?) throws(LeibrixError) -> Int {
        let name = names[names.count - 1]
        let relation = names.count > 1 ? names[names.count - 2] : nil
        var found = columns.indices.filter {
            columns[$0].name.lowercased() == name.lowercased()
                && (relation == nil && !columns[$0].isHidden || columns[$0].relation?.lowercased() == relation?.lowercased())
        }
        if let innerStart, found.contains(where: { $0 >= innerStart }) { found.removeAll { $0 < innerStart } }
        let shown = names.joined(separator: ".")
        guard let first = found.first else {
            throw LeibrixError(
                .undefinedColumn, "column \"\(shown)\" does not exist",
                hint: "There are: \(columns.map(\.name).prefix(20).joined(separator: ", ")).", position: location.map { $0 + 1 })
        }
        if found.count > 1 {
            throw LeibrixError(
                .ambiguousName, "column reference \"\(shown)\" is ambiguous", hint: "Put the relation's name before it.",
                position: location.map { $0 + 1 })
        }
        return first
    }
}
