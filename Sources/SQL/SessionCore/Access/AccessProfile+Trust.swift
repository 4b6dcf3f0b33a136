internal import Base
internal import Catalog
internal import ControlStore
internal import DuckDBKit
internal import SQLSyntax
internal import TableEngine
internal import Visitors

extension Trust {
    /// Of a session that row policies restrict.
    init(_ context: StatementContext) {
        self.init()
        // Whoever logs in writes the statements, so neither a membership nor SET ROLE passes the attribute on.
        let isOfPage: Bool = context.session.token.map { $0.page != nil || $0.hidesRows } ?? false
        hasTrustedSQL = context.login.hasTrustedSQL && !isOfPage
        // The engine binds with the newest functions, of which an older snapshot does not know the owners.
        let newest: UInt64? = context.server.tables?.catalogVersion
        guard !hasTrustedSQL, context.tables.map({ !$0.hasDefined && $0.catalogVersion == newest }) ?? true else {
            return
        }
        views = TablePolicies.trustedViews(context)
        let setting: String? = isOfPage ? context.settings.value(PageTrust.settingName) : nil
        guard let page = setting.flatMap({ PageTrust(setting: $0) }), page.hasPublishedKeys || page.hasPublishedMeasures
        else { return }
        // A relation's owner writes its model, and what the columns of a view compute.
        let authorship: Authorship = Authorship(context)
        guard page.relations.allSatisfy({ authorship.isOfAdministrators(schema: $0.schema, name: $0.name) }) else {
            return
        }
        (hasPublishedKeys, hasPublishedMeasures) = (page.hasPublishedKeys, page.hasPublishedMeasures)
    }
}
