// Gives the engine each view's text for the columns that its datasets have. When a publication changes a dataset's
// columns, its views get their new texts in that same publication. So no statement, whatever snapshot it holds and on
// whichever worker, reads a view with the columns of another moment.
internal import Base
internal import Catalog
internal import ColumnBinding
internal import DuckDBKit
internal import Platform

final class BoundViews: PublicationFilter {
    private struct View {
        let name: DatasetName
        let query: String
        var published: String
    }

    /// By folded names.
    private struct State {
        var datasets: [DatasetName: RelationColumns] = [:]
        var views: [DatasetName: View] = [:]
        /// By scan token: the views that open transactions have defined.
        var overlays: [UInt64: [DatasetName: View]] = [:]
        var engineNames: [String: String] = [:]
        /// By scan token: the datasets that open transactions have dropped, or put a stand-in for.
        var ownDatasets: [UInt64: [DatasetName: RelationColumns?]] = [:]
    }

    private let state = Lock<State>(State())

    func publish(_ publication: Publication, apply: (Publication) throws(LeibrixError) -> UInt64) throws(LeibrixError)
        -> UInt64
    {
        try state.withLock { (state) throws(LeibrixError) -> UInt64 in
            var (next, amended): (State, Publication) = (state, publication)
            (next.overlays[publication.ended], next.ownDatasets[publication.ended]) = (nil, nil)
            if publication.overlay == 0 {
                amended.changes = Self.changes(for: publication, &next)
            } else {
                amended.changes = Self.changes(forOverlay: publication, &next)
            }
            // An overlay cannot change in the same moment, so its views fail from just before.
            for (token, views) in next.overlays where next.datasets != state.datasets {
                let outdated: [View] = views.values.filter { Self.text(of: $0, next, overlay: token) != $0.published }
                if !outdated.isEmpty { _ = try apply(Publication(outdated.map(Self.conflict), overlay: token)) }
            }
            let version: UInt64
            do throws(LeibrixError) { version = try apply(amended) } catch {
                guard publication.overlay == 0 else { throw error }
                amended.changes = amended.changes.map { Self.accepted($0, next, apply) }
                version = try apply(amended)
            }
            state = next
            return version
        }
    }

    /// A view whose rewritten text the engine rejects fails by itself, and does not hold its dataset back.
    private static func accepted(
        _ change: RelationChange, _ state: State, _ apply: (Publication) throws(LeibrixError) -> UInt64
    ) -> RelationChange {
        guard case .view(let schema, let name, let text) = change, state.views[change.relation.folded]?.query != text
        else { return change }
        // An overlay that ends with its own publication is parsed, and shown to nobody.
        var trial = Publication([change], overlay: .max)
        trial.ended = .max
        if (try? apply(trial)) != nil { return change }
        let error = LeibrixError(
            .notSupported, "view \"\(name)\" is invalid: it cannot follow the columns of its dataset",
            hint: "Replace it, or drop it.")
        return .view(schema: schema, name: name, query: "SELECT * FROM " + ColumnBindings.failing(error))
    }

    private static func changes(for publication: Publication, _ state: inout State) -> [RelationChange] {
        var (changes, defined): ([RelationChange], Set<DatasetName>) = ([], [])
        var areAllDue: Bool = publication.otherNames.map { $0 != state.engineNames } ?? false
        state.engineNames = publication.otherNames ?? state.engineNames
        var changedNames: [String] = []
        for change in publication.changes {
            let name: DatasetName = change.relation
            let key: DatasetName = name.folded
            if state.views[key] != nil { state.views[key] = nil }
            if case .view(_, _, let query) = change {
                state.views[key] = View(name: name, query: query, published: "")
                defined.insert(key)
                continue
            }
            changes.append(change)
            let columns: RelationColumns? = change.datasetColumns
            guard state.datasets[key] != columns else { continue }
            state.datasets[key] = columns
            if columns != nil { changedNames.append(key.name) }
        }
        areAllDue = areAllDue || changedNames.contains { $0.contains("\"") }
        for key in areAllDue || !changedNames.isEmpty ? Set(state.views.keys) : defined {
            guard let view = state.views[key] else { continue }
            let folded: String = ColumnDefinition.folded(view.query)
            guard areAllDue || defined.contains(key) || changedNames.contains(where: { folded.contains($0) }) else {
                continue
            }
            let text: String = text(of: view, state)
            guard text != view.published else { continue }
            state.views[key]?.published = text
            changes.append(.view(schema: view.name.schema, name: view.name.name, query: text))
        }
        return changes
    }

    private static func changes(forOverlay publication: Publication, _ state: inout State) -> [RelationChange] {
        var changes: [RelationChange] = []
        for change in publication.changes
        where change.datasetColumns != nil || state.datasets[change.relation.folded] != nil {
            state.ownDatasets[publication.overlay, default: [:]][change.relation.folded] = .some(change.datasetColumns)
        }
        for change in publication.changes {
            guard case .view(_, _, let query) = change else {
                changes.append(change)
                continue
            }
            var view = View(name: change.relation, query: query, published: "")
            let key: DatasetName = view.name.folded
            // The committed view is the one that fits the transaction's snapshot.
            let isHidden: Bool = changes.contains { $0.relation.folded == key }
            if state.views[key]?.query == query, !isHidden { continue }
            view.published = text(of: view, state, overlay: publication.overlay)
            state.overlays[publication.overlay, default: [:]][key] = view
            changes.append(.view(schema: view.name.schema, name: view.name.name, query: view.published))
        }
        return changes
    }

    private static func text(of view: View, _ state: State, overlay: UInt64 = 0) -> String {
        let bindings = ColumnBindings(
            ofView: view.query, among: state.datasets.values.filter { $0.lineage?.firstNames != nil })
        return bindings.applied(
            to: view.query, of: "view \"\(view.name.name)\"", .whereNeeded, engineNames: state.engineNames
        ) { state.ownDatasets[overlay]?[$0.folded] ?? state.datasets[$0.folded] }
    }

    private static func conflict(_ view: View) -> RelationChange {
        let error = LeibrixError(
            .serializationFailure, "a dataset of view \"\(view.name.name)\" got other columns during this transaction",
            hint: "Run the transaction again.")
        return .view(
            schema: view.name.schema, name: view.name.name, query: "SELECT * FROM " + ColumnBindings.failing(error))
    }
}

/// What a dataset's snapshot tells `BoundViews`.
struct DatasetColumnIDs: Sendable {
    let dataset: Int64
    let lineage: ColumnLineage

    init(_ record: DatasetRecord) { (dataset, lineage) = (record.boundID, record.lineage) }
}

extension RelationChange {
    fileprivate var datasetColumns: RelationColumns? {
        guard case .put(_, _, let snapshot) = self, let ids = snapshot.columnIDs as? DatasetColumnIDs else {
            return nil
        }
        return RelationColumns(dataset: relation, id: ids.dataset, names: snapshot.columns.map(\.name), ids.lineage)
    }

    fileprivate var relation: DatasetName {
        switch self {
        case .put(let schema, let name, _), .drop(let schema, let name), .view(let schema, let name, _),
            .virtual(let schema, let name, _, _, _, _), .live(let schema, let name, _, _):
            DatasetName(schema: schema, name: name)
        }
    }
}
