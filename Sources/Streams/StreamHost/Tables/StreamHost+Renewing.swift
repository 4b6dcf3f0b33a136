// Views over tables that an earlier release made are computed anew with the meaning that their SELECT has today.
//
// 1. One commit of the control store gives them all the new meaning, and marks them as failed: from here on their old state counts for nothing.
// 2. Each is made again, and takes the place of its mark. After a crash the next start goes on with those that are left.
//
// A view stays as it is where something could be lost: where it reads rows that only pass, a stream or sink reads it, or a column would get another name.
internal import Base
internal import Columnar
internal import ControlStore
internal import Platform
internal import StreamEngine

extension StreamHost {
    private static let renewing = "it is computed anew for this release"

    /// Between `attach` and `start`. `meaning` tells that of a query which was stored without one. Blocks.
    package func renewViews(meaning: (String) -> QueryMeaning?) {
        let outdated = objects.filter { $0.kind == .view && $0.failure == nil && $0.meaning.map { $0.isExact && !$0.provesDigits } ?? true }
        let renewed = withoutOutsiders(outdated.compactMap { self.renewed($0, meaning) })
        for view in outdated where !view.tables.isEmpty && !renewed.contains(where: { $0.number == view.number }) {
            Log.warning("streams.earlier_meaning", .text("stream", view.name))
        }
        do throws(LeibrixError) {
            if !renewed.isEmpty { try store.commit(renewed.map { .put(.setting(name: key($0), value: $0.json.text())) }) }
            for view in renewed.reversed() {
                if let old = object(view.name) { try defining { () throws(LeibrixError) in try forget(old) } }
                state.withLock { $0.objects[view.name] = view }
            }
        } catch { return Log.warning("streams.renew", .text("error", error.message)) }
        for view in objects where view.failure == Self.renewing {
            Log.info("streams.renew", .text("stream", view.name))
            do throws(LeibrixError) { try refresh(view) } catch { Log.warning("streams.renew", .text("stream", view.name), .text("error", error.message)) }
        }
    }

    private func renewed(_ old: StreamObject, _ meaning: (String) -> QueryMeaning?) -> StreamObject? {
        guard old.emit == nil, old.lateName == nil, old.lookups.isEmpty, old.asked.isEmpty, state.withLock({ $0.roots[old.name.lowercased()]?.isEmpty == false }),
            var current = old.meaning ?? old.query.flatMap(meaning)
        else { return nil }
        (current.gathersScales, current.provesDigits) = (true, true)
        var view = old
        current.hasDuckDBAccessors = old.meaning?.hasDuckDBAccessors
        (view.meaning, view.number) = (current, 0)
        guard let columns = try? explain(view).explanation.columns, (try? engine.columns(of: old.name))?.map(\.name) == columns.map(\.name) else { return nil }
        (view.number, view.failure) = (old.number, Self.renewing)
        return view
    }

    /// Those that read tables and each other alone, and are read by nothing else.
    private func withoutOutsiders(_ views: [StreamObject]) -> [StreamObject] {
        let names = Set(views.map { $0.name.lowercased() })
        let closed = views.filter { view in
            let neighbours = Set(inputs(of: view) + readers(of: view).map { $0.name.lowercased() })
            return neighbours.subtracting(view.tables.map { $0.source(of: view.name).lowercased() }).isSubset(of: names)
        }
        return closed.count == views.count ? views : withoutOutsiders(closed)
    }
}
