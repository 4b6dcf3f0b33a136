internal import Base
internal import Catalog
internal import Platform

/// The changes of catalogs and datasets that a transaction has made and not committed. Nobody else sees them.
public final class DefinitionDraft: Sendable {
    /// The committed state to which the changes were last applied.
    struct Basis: Sendable, Equatable {
        let relationVersions: [UInt64]
        let catalogs: [TenantName: CatalogSpec]
    }

    private struct State {
        var changes: [DefinitionChange] = []
        var applied: (basis: Basis, definitions: TenantDefinitions)?
    }

    private static let changesMax: Int = 20_000

    private let state: Lock<State> = Lock(State())

    package init() {}

    var changes: [DefinitionChange] { state.withLock { $0.changes } }
    package var count: Int { state.withLock { $0.changes.count } }
    package var isEmpty: Bool { count == 0 }

    /// Whether it has more than grants and policies.
    package var changesDefinitions: Bool { changes.contains { if case .changeAccess = $0 { false } else { true } } }

    /// The names of the datasets that it drops or replaces, even if it gives one to a new dataset.
    package var droppedNames: [String] {
        changes.compactMap { change in
            switch change {
            case .drop(let record), .replace(let record, _, _): record.spec.name
            default: nil
            }
        }
    }

    /// Whether a dataset of this name is one that it creates or replaces.
    package func creates(_ name: String) -> Bool {
        changes.contains { change in
            switch change {
            case .create(let record), .replace(let record, _, _): record.spec.name == name
            default: false
            }
        }
    }

    /// Keeps the first `count` changes.
    package func rollBack(to count: Int) { state.withLock { $0 = State(changes: Array($0.changes.prefix(count))) } }

    /// A change that others have made impossible meanwhile is left out here, and fails the commit.
    func applied(to committed: () -> TenantDefinitions, _ basis: Basis) -> TenantDefinitions {
        if let applied = state.withLock({ $0.applied }), applied.basis == basis { return applied.definitions }
        var definitions: TenantDefinitions = committed()
        for change in changes { try? definitions.apply(change) }
        state.withLock { [definitions] in $0.applied = (basis, definitions) }
        return definitions
    }

    /// `result` has all changes, with this one.
    func append(_ change: DefinitionChange, giving result: TenantDefinitions) throws(LeibrixError) {
        guard count < Self.changesMax else {
            throw LeibrixError(
                .limitExceeded, "a transaction has at most \(Self.changesMax) changes of datasets and catalogs",
                hint: "Use several transactions.")
        }
        state.withLock { state in
            state.changes.append(change)
            state.applied?.definitions = result
        }
    }
}
