internal import Base
internal import Catalog
internal import ColumnBinding
internal import SQLSyntax
internal import SessionCore
internal import StreamHost
internal import TableEngine

/// The views and streams that read a dataset. They know it by its name alone.
struct DatasetReaders {
    let context: StatementContext
    let dataset: DatasetName

    /// A stored query has a schema before every relation.
    private var views: [ViewDefinition] {
        let other = DatasetName(schema: dataset.schema, name: dataset.name + "_")
        return context.tableCatalog.views.filter { renamed($0.sql, to: other) != renamed($0.sql, to: dataset) }
    }

    private var streams: [String] {
        let readers = (context.server.streams?.objects ?? []).filter { object in
            object.lookups.contains { $0.table == nil && DatasetName(schema: $0.schema, name: $0.name) == dataset }
        }
        return readers.map { "\($0.kind.rawValue.lowercased()) \($0.name)" }
    }

    private func renamed(_ sql: String, to new: DatasetName, isInPath: Bool = false) -> String {
        (try? SQLText(sql).renaming((dataset.schema, dataset.name), to: (new.schema, new.name), isInPath: isInPath))
            ?? sql
    }

    /// What DROP DATASET says; nil when nothing reads it.
    var dropWarning: LeibrixError? {
        var (broken, next) = ([ViewDefinition](), views)
        while !next.isEmpty {
            broken += next
            let ids = Set(broken.map(\.id))
            next = context.tableCatalog.views.filter { !ids.contains($0.id) && !ids.isDisjoint(with: $0.reads) }
        }
        let names = broken.map { "view \(DatasetName(schema: $0.schema, name: $0.name))" } + streams
        guard !names.isEmpty else { return nil }
        return LeibrixError(
            .objectInUse, "dropping dataset \"\(dataset)\" breaks \(names.joined(separator: ", "))",
            hint: "They work again once a dataset has this name and their columns.", sqlState: "01000")
    }

    /// A view of a release before 0.9 has no mark, without which a table could take the dataset's place in it.
    func markBeforeDrop() async throws(LeibrixError) {
        let unmarked: [ViewDefinition] = views.filter { ColumnBindings(markedIn: $0.sql) == nil }
        guard !unmarked.isEmpty else { return }
        let all: [RelationColumns] = context.datasetDirectory.all.map {
            RelationColumns($0, names: $0.knownColumns.map(\.name))
        }
        // In front, since a dialect's mark must end the text.
        try await rewrite(unmarked) { $0.sql = ColumnBindings(ofView: $0.sql, among: all).mark + $0.sql }
    }

    /// A stream's stored plan cannot follow a new name.
    func requireNoStreams() throws(LeibrixError) {
        guard let stream = streams.first else { return }
        throw LeibrixError(.objectInUse, "dataset \"\(dataset)\" is read by \(stream)", hint: "Drop that first.")
    }

    /// Rewrites the views for a new name, in the statement's transaction.
    func follow(to new: DatasetName) async throws(LeibrixError) {
        try await rewrite(views) { view in
            view.sql = ColumnBindings.renaming(dataset, to: new, markedIn: renamed(view.sql, to: new))
            view.definition = renamed(view.definition, to: new, isInPath: true)
        }
    }

    private func rewrite(_ views: [ViewDefinition], _ change: (inout ViewDefinition) -> Void) async throws(LeibrixError)
    {
        guard !views.isEmpty else { return }
        try await context.tracked { control async throws(LeibrixError) in
            try await context.defining(control) { tables async throws(LeibrixError) in
                for case var view? in views.map({ tables.catalog.view($0.id) }) {
                    change(&view)
                    let outcome = try tables.put(view)
                    if outcome != .done { return outcome }
                }
                return .done
            }
        }
        context.noteDefinitions()
    }
}
