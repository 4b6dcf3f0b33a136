// A stream reads with its owner's privileges, as they are now. While one is missing, its lookups wait and no row leaves
// it or any stream behind it: views cannot be read, subscriptions end, sinks wait. Its state is kept, since a source
// cannot deliver its rows again, and it resumes with the next GRANT.
//
// The check is made where rows leave, not when privileges change. So it holds for every way of losing one, also in
// another process or on another worker.
internal import Base
internal import Columnar
internal import DuckDBKit
internal import Platform
internal import StreamEngine

package final class StreamRights: Sendable {
    /// An object's owner and a privilege that it lacks, in words, given the objects that it reads.
    package typealias Authority = @Sendable (StreamObject, _ inputs: [StreamObject]) -> String?
    /// Why no rows may leave now. Not to be called under the host's `state` lock.
    typealias Check = @Sendable () -> LeibrixError?

    fileprivate let authority = Lock<Callback<Authority>?>(nil)
    /// By name. Kept here because asking the engine means waiting for it.
    fileprivate let inputs = Lock<[String: [String]]>([:])

    /// An object's name, and those of all that it reads, directly or not.
    func upstream(of name: String) -> Set<String> {
        let all: [String: [String]] = inputs.withLock { $0 }
        var (open, seen): ([String], Set<String>) = ([name], [name])
        while let next = open.popLast() { open += (all[next] ?? []).filter { seen.insert($0).inserted } }
        return seen
    }
}

extension StreamHost {
    /// Before the host is opened. Without an authority every object may read everything.
    package func checkOwners(by authority: @escaping StreamRights.Authority) {
        rights.authority.withLock { $0 = Callback(authority) }
    }

    /// Once the object is in the engine.
    func noteInputs(of object: StreamObject) {
        let read = Set(inputs(of: object) + object.asked)
        let names = state.withLock { $0.objects.keys.filter { read.contains($0.lowercased()) } }
        let parent = object.kind == .late ? [object.input].compactMap(\.self) : []
        rights.inputs.withLock { $0[object.name] = names + parent }
    }

    func forgetInputs(of object: StreamObject) { rights.inputs.withLock { $0[object.name] = nil } }

    func rightsCheck(of name: String) -> StreamRights.Check { { [weak self] in self?.denial(of: name) } }

    /// Set while the owner of an object, or of one that it reads, lacks a privilege.
    func denial(of name: String) -> LeibrixError? {
        guard let authority = rights.authority.withLock({ $0 })?.call else { return nil }
        var (open, seen) = ([name], Set([name]))
        while let next = open.popLast() {
            guard let stream = object(next), stream.kind != .source else { continue }
            let names = rights.inputs.withLock { $0[next] } ?? []
            open += names.filter { seen.insert($0).inserted }
            let namesakes: [StreamObject] = stream.lookups.flatMap { lookup in
                state.withLock { $0.objects.values.filter(lookup.isNamesake) }
            }
            guard stream.kind != .late, let missing = authority(stream, names.compactMap(object) + namesakes) else {
                continue
            }
            return LeibrixError(
                .permissionDenied,
                "\(stream.kind.rawValue.lowercased()) \"\(CatalogViews(self).label(stream.name).name)\" is stopped: its owner \(missing)",
                hint:
                    "It resumes when the privilege is granted again, or ALTER TABLE … OWNER TO gives it another owner.")
        }
        return nil
    }
}

extension LookupInput {
    /// Whether a view of the host would be read in the place of this dataset.
    package func isNamesake(_ object: StreamObject) -> Bool {
        table == nil && object.kind == .view && schema == "public" && object.name.lowercased() == name.lowercased()
    }
}

final class CheckedView: LiveRelation {
    private let view: StreamView
    private let check: StreamRights.Check

    init(_ view: StreamView, _ check: @escaping StreamRights.Check) { (self.view, self.check) = (view, check) }

    func facts() -> RelationFacts { view.facts() }

    /// The check comes second: rows that follow a REVOKE are then never in a snapshot that passes it.
    func snapshot(token: UInt64) throws(LeibrixError) -> RelationSnapshot {
        let snapshot = try view.snapshot(token: token)
        if let denial = check() { throw denial }
        return snapshot
    }
}

final class CheckedLookup: ConvertingLookup {
    private let source: RelationLookup
    private let check: StreamRights.Check

    init(_ source: RelationLookup, _ check: @escaping StreamRights.Check) {
        (self.source, self.check) = (source, check)
    }

    var convertsKeys: Bool { source.convertsKeys }

    func lookUp(_ values: Batch, by keys: [LookupColumn]) throws(LeibrixError) -> LookupAnswer {
        if let denial = check() { throw denial }
        return try source.lookUp(values, by: keys)
    }
}
