public import Base
package import SQLSyntax

/// Keeps a tenant's first database in step with the workers that answer for its sessions, and that it answers for.
public protocol ReplicaCoordinator: Sendable {
    /// Whether a replica may still answer from a state that is older than this worker's. Cheap.
    var hasOutdatedLeases: Bool { get }
    func endOutdatedLeases() async

    /// Grows with each change of datasets, definitions or users at this worker.
    var version: UInt64 { get }
    /// What may be read here for a session at another worker. Throws `ReplicaRefusal.notCurrent`.
    func permit(from anchor: String) async throws(LeibrixError) -> ReadPermit
}

/// How a replica differs from an anchor, given that users, views and schemas are equal. Names are in lower case.
public struct ReadPermit: Sendable {
    /// The `ReplicaCoordinator.version` for which it holds.
    package let version: UInt64
    /// Names under which the two have different datasets, snapshots or grants.
    package var differing: Set<String> = []
    /// By the name of a dataset or view, the schemas in which only the anchor has a relation of that name.
    package var shadows: [String: Set<String>] = [:]
    package var routines: RoutineNames = RoutineNames()

    /// Stands in `shadows` for a schema that comes first in its session's path, whatever search_path says.
    package static let temporarySchema: String = "pg_temp"

    package init(version: UInt64) { self.version = version }
}

/// The names of the anchor's own functions and types. The binder of a replica fails on them, unless they hide built-in
/// ones, which it would use instead.
package struct RoutineNames: Sendable, Equatable {
    package var functions: Set<String> = []
    package var types: Set<String> = []

    package init() {}

    package var isEmpty: Bool { functions.isEmpty && types.isEmpty }

    /// Errs towards true.
    package func mayBeUsed(in sql: String) -> Bool { !isEmpty && ((try? SQLText(sql)).map(mayBeUsed(in:)) ?? true) }

    package func mayBeUsed(in text: SQLText) -> Bool {
        guard !isEmpty else { return false }
        return text.tokens.indices.contains { place in
            guard let name = text.name(text.tokens[place])?.lowercased() else { return false }
            let next = text.token(at: place + 1)
            if functions.contains(name), next.kind == .leftParen { return true }
            guard types.contains(name) else { return false }
            let isQualified = place >= 2 && text.tokens[place - 1].kind == .dot
            return next.isString || text.standsForType(isQualified ? place - 2 : place)
        }
    }
}
