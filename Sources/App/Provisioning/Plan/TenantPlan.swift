package import Base
internal import Catalog
package import Definitions
internal import SQLSyntax

/// What happens to one object.
package struct Change: Sendable {
    package enum Verb: String, Sendable, CaseIterable { case create, change, reload, drop }

    /// nil for one that is created.
    let old: Definition?
    /// nil for one that is dropped.
    let new: Definition?
    var revision: Revision
    /// Whether it loses rows or positions that no source has.
    package internal(set) var discardsState: Bool = false
    /// Whether a dataset's new version commits with the rights, and so has no rows until it has loaded.
    var interruptsServing: Bool = false
    /// The statements of each of its steps.
    var drop: [String] = []
    var put: [String] = []
    var attach: [String] = []

    package let key: DefinitionKey
    package let title: String

    init(old: Definition?, new: Definition?, of object: Definition, _ revision: Revision) {
        (self.old, self.new, self.revision, key, title) = (old, new, revision, object.key, object.title)
    }

    package var verb: Verb {
        guard let new else { return .drop }
        if old == nil { return new.statements.isEmpty ? .change : .create }
        let holdsRows: Bool = new.kind.isStreaming || new.kind == .dataset || new.kind == .mirror
        return holdsRows && [.reload, .restart, .recreate].contains(revision.action) ? .reload : .change
    }

    /// Whether the object that is there now goes.
    var removes: Bool { old != nil && (new == nil || revision.action == .recreate) }
}

/// The changes that give one tenant its target.
package struct TenantPlan: Sendable {
    package let tenant: String
    /// In the order of their keys.
    package private(set) var changes: [Change] = []
    /// In the order in which they run.
    package private(set) var batches: [StepBatch] = []
    package let kept: [String]
    package private(set) var access: [AccessChange] = []

    package var hasDrift: Bool { !changes.isEmpty || !kept.isEmpty }

    /// `revisions` are the server's answers for the target's unsettled objects.
    package init(tenant: String, server: TenantConfiguration, target: Target, revisions: [DefinitionKey: Revision])
        throws(LeibrixError)
    {
        (self.tenant, kept) = (tenant, target.kept)
        var all: [DefinitionKey: Change] = [:]
        for new in target.objects.values {
            let old: Definition? = server.objects[new.key]
            let revision = old == nil && !new.statements.isEmpty ? Revision(.create) : revisions[new.key] ?? .unchanged
            if old != new || revision != .unchanged { all[new.key] = Change(old: old, new: new, of: new, revision) }
        }
        for old in server.objects.values where target.objects[old.key] == nil {
            all[old.key] = Change(old: old, new: nil, of: old, .unchanged)
        }
        guard !all.isEmpty else { return }
        var graph = ChangeGraph(server: server.objects, target: target, changes: all)
        try graph.spreadRemovals()
        try graph.writeStatements()
        guard !graph.changes.isEmpty else { return }
        let report = AccessReport(
            from: server.objects, to: target.objects, graph.changes.values.sorted { $0.key < $1.key })
        graph.placeReloads(by: report)
        batches = try graph.schedule(report)
        (changes, access) = (graph.changes.values.sorted { $0.key < $1.key }, report.changes)
    }
}
