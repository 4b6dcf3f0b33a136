import Foundation

/// What generated statements leave out because the answers differ from PostgreSQL's today, each with its reason. The list is there to get
/// shorter: `LEIBRIX_SURVEY=1 swift test --filter AgreementTests` says which entries are no longer needed.
struct Restriction {
    let reason: String
    /// Productions by their text; `column TYPE` for a type of columns, `TYPE VALUE` for a value, and `TYPE parameter`.
    let leavesOut: [String]

    init(_ reason: String, _ leavesOut: [String]) {
        self.reason = reason
        self.leavesOut = leavesOut
    }

    static let all: [Restriction] = [
        Restriction("the age of an infinite timestamp is NULL", ["age({timestamp}, {timestamp})"]),
        Restriction("of equal intervals another is the greatest", ["max({interval})"]),
    ]

    static let names = Set(all.flatMap(\.leavesOut))

    /// Without those whose reason has one of the words of LEIBRIX_SURVEY in it: for whoever works on one.
    static let left: Set<String> = {
        let lifted = ProcessInfo.processInfo.environment["LEIBRIX_SURVEY"]?.split(separator: ",") ?? []
        return Set(all.filter { restriction in !lifted.contains { restriction.reason.contains($0) } }.flatMap(\.leavesOut))
    }()
}
