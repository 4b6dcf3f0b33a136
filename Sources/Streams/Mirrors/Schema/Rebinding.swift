internal import Base
internal import Catalog
internal import ColumnBinding

/// Keeps the meaning of the views over a mirror whose columns come, go or change their names. They are rewritten in the
/// mirror's own commit, so the columns that they are bound to are simply those before it.
struct Rebinding {
    enum Outcome {
        /// With a text that reads the same columns. It may be the old one.
        case kept(ViewDefinition)
        case invalid(ViewDefinition)
        /// A stream runs its text, which would change its meaning.
        case obstacle(column: String?)
    }

    private let before: RelationColumns
    private let after: RelationColumns
    private let catalog: TableCatalog

    init(_ reshaping: Reshaping, _ migration: Migration, in catalog: TableCatalog) {
        before = RelationColumns(mirror: reshaping.old) { $0.name }
        let formerNames: [String: String] = Dictionary(
            reshaping.old.columns.compactMap { old in migration.successor(of: old.name).map { ($0, old.name) } }
        ) { first, _ in first }
        // No name has a NUL.
        after = RelationColumns(mirror: reshaping.new) { formerNames[$0.name] ?? "\0" + $0.name }
        self.catalog = catalog
    }

    var hasChanges: Bool { before != after }

    /// The names that were another column's before.
    var reassignedNames: [String] {
        after.columns.filter { new in before.columns.contains { $0.name == new.name && $0.id != new.id } }.map(\.name)
    }

    var addedNames: [String] {
        after.columns.map(\.name).filter { name in !before.columns.contains { $0.name == name } }
    }

    func outcome(of view: ViewDefinition) -> Outcome {
        let bindings = ColumnBindings(view.sql, to: [before]) { [catalog] in catalog.findsFirst($0, for: view) }
        guard !isMaintained(view) else {
            if bindings.keepsNames(in: view.sql, after) { return .kept(view) }
            return .obstacle(
                column: before.columns.first { !after.columns.contains($0) && view.sql.mayName($0.name) }?.name)
        }
        var rebound: ViewDefinition = view
        rebound.sql = bindings.applied(to: view.sql, of: view.title, .whereNeeded) { _ in after }
        guard rebound.sql != view.sql else { return .kept(view) }
        rebound.definition = bindings.applied(to: view.definition, of: view.title, .whereNeeded) { _ in after }
        return bindings.failure(of: view.title) { _ in after } == nil ? .kept(rebound) : .invalid(rebound)
    }

    /// Whether it is materialized, or read by a view that is.
    func isMaintained(_ view: ViewDefinition) -> Bool {
        view.isMaterialized || catalog.views.contains { $0.reads.contains(view.id) && isMaintained($0) }
    }
}

extension TableCatalog {
    /// Whether a view's definition means the relation by its name alone.
    fileprivate func findsFirst(_ relation: DatasetName, for view: ViewDefinition) -> Bool {
        relation.isPublic
            || lookup(schema: Self.publicSchema, name: relation.name).map { view.reads.contains($0.id) } != true
    }
}
