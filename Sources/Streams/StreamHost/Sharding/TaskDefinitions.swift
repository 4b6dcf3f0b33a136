// The objects of a task. The home turns its own into copies, and a task creates, alters and drops until it has those.
internal import Base
internal import Catalog
internal import Columnar
internal import Connectors
internal import Platform
internal import StreamEngine

struct TaskDefinitions {
    private let host: StreamHost

    init(_ host: StreamHost) { self.host = host }

    /// At the home: what tasks run for an object. Each cut of a query is a sink into the home.
    static func copies(of object: StreamObject, in group: ShardGroup, _ home: StreamHost) -> [StreamObject] {
        var copy = object
        copy.sharding = object.sharding ?? Sharding(group: group)
        copy.sharding?.copy = Sharding.Copy(origin: object.origin, revision: object.text.utf8.count)
        (copy.privileges, copy.comments, copy.earlier, copy.text) = ([], [:], [], "")
        // Only the home can tell that all tasks are idle.
        copy.eventTime?.idleMicros = nil
        if object.kind == .lookup {
            copy.options = []
            copy.sharding?.copy?.cachesLookups =
                home.state.withLock { $0.lookupTables[object.name] }?.settings.ttlMicros != 0
        }
        if object.cutSources.isEmpty { return [copy] }
        (copy.kind, copy.connector, copy.options, copy.table, copy.delivery.isPaused) = (.sink, nil, [], nil, false)
        copy.sharding?.copy?.isOfView = object.kind == .view
        return object.cutSources.enumerated().map { cut, name in
            var part = copy
            part.name = name
            part.sharding?.copy?.cut = cut
            return part
        }
    }

    /// In a task. Returns why objects could not be created or altered, by origin. Blocks.
    func apply(_ wanted: [StreamObject]) -> [String: LeibrixError] {
        var refusals: [String: LeibrixError] = [:]
        func attempt(_ object: StreamObject, _ body: () throws(LeibrixError) -> Void) {
            do throws(LeibrixError) { try body() } catch { refusals[object.origin] = error }
        }
        let origins = Set(wanted.map(\.origin))
        for object in host.objects.reversed() where !origins.contains(object.origin) {
            attempt(object) { () throws(LeibrixError) in try host.drop(object.name, object.kind, cascade: true) }
        }
        for object in wanted {
            attempt(object) { () throws(LeibrixError) in
                if let old = host.object(object.name), old.origin == object.origin { return try alter(old, to: object) }
                // The home has resolved its inputs, and decided what its query means.
                try host.defining { () throws(LeibrixError) in try host.finish(host.begin(object, orReplace: false)) }
            }
        }
        return refusals
    }

    private func alter(_ old: StreamObject, to new: StreamObject) throws(LeibrixError) {
        guard old.failure == nil else { return }
        if old.sharding?.copy?.revision != new.sharding?.copy?.revision {
            if new.kind == .source {
                let columns = new.columns.dropFirst(old.columns.count).map(SourceChange.addColumn)
                try host.alter(new.name, columns + [.rules(new.rules), .options(new.options)], text: "")
            } else if case let changes = new.options.filter({ !old.options.contains($0) }), !changes.isEmpty {
                try SinkOptions.change(changes, of: old, text: "", host)
            }
            try host.amend(new.name) { $0.sharding = new.sharding }
        }
        if old.delivery.isPaused != new.delivery.isPaused { try host.setPaused(new.delivery.isPaused, sink: old) }
    }

    /// The cuts of one query must see the same rows. So while a task has only some of them, its sources wait.
    func requireWholeQueries() throws(LeibrixError) {
        guard host.configuration.taskRole?.task != nil else { return }
        let parts = host.state.withLock { $0.objects.values.filter { $0.sharding?.cuts.count ?? 0 > 1 } }
        for part in parts where parts.count(where: { $0.origin == part.origin }) != part.sharding?.cuts.count {
            throw LeibrixError(.streamRejected, "a query is being created", hint: "Try again.")
        }
    }
}

/// At the home, in the place of a sink that runs in tasks. No row reaches it.
final class TaskSinkPlaceholder: SinkWriter {
    /// Never opened. It checks options.
    let writer: any SinkWriter

    init(_ writer: any SinkWriter) { self.writer = writer }

    func open() -> Int64? { nil }
    func close() {}
    func forget() {}

    func write(_ entries: [OutputEntry], through position: Int64) throws(LeibrixError) {
        throw LeibrixError(.internal, "a sink that runs in tasks has rows at the home")
    }
}
