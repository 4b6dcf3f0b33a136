internal import Base
internal import Catalog
internal import ControlStore
internal import DuckDBKit
internal import Reactor
internal import SQLSyntax
internal import TableEngine
internal import Visitors

extension AccessProfile {
    /// Tells the planner which expressions of a restricted statement its user cannot have written. Only those are
    /// computed over all rows, for rollups and stored subqueries.
    mutating func addTrust(_ context: StatementContext) {
        // Whoever logs in writes the statements, so neither a membership nor SET ROLE passes the attribute on.
        let isOfPage: Bool = context.session.token.map { $0.page != nil || $0.hidesRows } ?? false
        if context.login.hasTrustedSQL, !isOfPage { return add(.trustedRole) }
        // The engine binds with the newest functions, of which an older snapshot does not know the owners.
        let newest: UInt64? = context.server.tables?.catalogVersion
        guard context.tables.map({ !$0.hasDefined && $0.catalogVersion == newest }) ?? true else { return }
        let setting: String? = isOfPage ? context.settings.value(PageTrust.settingName) : nil
        for entry in TablePolicies.trustedViews(context) { add(entry) }
        guard let page = setting.flatMap({ PageTrust(setting: $0) }), page.hasPublishedKeys || page.hasPublishedMeasures
        else { return }
        // A relation's owner writes its model, and what the columns of a view compute.
        let authorship: Authorship = Authorship(context)
        guard page.relations.allSatisfy({ authorship.isOfAdministrators(schema: $0.schema, name: $0.name) }) else {
            return
        }
        if page.hasPublishedKeys { add(RowPolicy(entry: "-- published keys\n")) }
        if page.hasPublishedMeasures { add(RowPolicy(entry: "-- published measures\n")) }
    }

    private mutating func add(_ entry: RowPolicy) {
        policies.append(entry)
        key += entry.name
    }
}

extension RowPolicy {
    /// Marks the statements of a role with TRUSTED_SQL.
    static let trustedRole: RowPolicy = RowPolicy(entry: "-- trusted\n")

    /// For no relation. Templates are shared by the names of entries, so the name tells entries apart.
    init(entry: String) {
        let name: String = Digest.sha256(Array(entry.utf8)).map { String($0) }.joined(separator: ".")
        self.init(schema: "", name: name, condition: entry)
    }
}
