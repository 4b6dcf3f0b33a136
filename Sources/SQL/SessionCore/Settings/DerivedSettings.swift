internal import Base
package import SQLSyntax

/// What every statement asks of its session's settings, worked out once after each change of them or of the tables' schemas.
package final class DerivedSettings: Sendable {
    let basis: PlanBasis
    package let profile: ExecutionProfile
    /// Schemas in which names without one are looked up.
    let searchSchemas: [String]
    let accessVersion: UInt64
    let hasVolatilePolicy: Bool
    let tablePolicies: TablePolicies
    let application: String
    let statementTimeoutMS: Int
    let idleTimeoutMS: Int
    let idleInTransactionTimeoutMS: Int
    let isSynchronous: Bool
    let commitsLocally: Bool
    package let isReadOnly: Bool
    let isDeferrable: Bool
    package let isolation: IsolationLevel
    /// The settings of a transaction already show these defaults, so a plain BEGIN need not set them.
    let showsDefaultModes: Bool
    /// Local times are UTC's.
    let isUTC: Bool
    let scansRows: Bool
    let usesResultCache: Bool
    let policySlots: PolicySlots?

    init(
        _ settings: SessionSettings, catalog: String?, user: String, version: PlanVersion, tableSchemas: [String],
        temporary: String?, access: (version: UInt64, profile: AccessProfile)
    ) {
        var profile = settings.profile(catalog: catalog, user: user, tableSchemas: tableSchemas, temporary: temporary)
            .restricted(by: access.profile)
        (accessVersion, hasVolatilePolicy) = (access.version, access.profile.isVolatile)
        tablePolicies = access.profile.tables
        profile.setMode(accelerates: settings.isOn("acceleration"), isReference: settings.isOn("reference_mode"))
        profile.disable(rewrites: (settings.value("disabled_rewrites") ?? "").split(separator: ", ").map(String.init))
        profile.maxStalenessMS = settings.integer("max_staleness")
        profile.note(changedStyles: settings.changedStyles)
        (self.profile, policySlots) = (profile, PolicySlots(profile))
        searchSchemas = (temporary.map { [$0] } ?? []) + settings.schemas(user: user, tableSchemas)
        basis = PlanBasis(version: version, names: searchSchemas + [access.profile.key] + settings.changedStyles)
        application = settings.value("application_name") ?? ""
        statementTimeoutMS = settings.integer("statement_timeout")
        idleTimeoutMS = settings.integer("idle_session_timeout")
        idleInTransactionTimeoutMS = settings.integer("idle_in_transaction_session_timeout")
        isSynchronous = settings.value("synchronous_commit") != "off"
        commitsLocally = settings.value("synchronous_commit") == "local"
        isReadOnly = settings.isOn("default_transaction_read_only") || settings.isAlwaysReadOnly
        isDeferrable = settings.isOn("default_transaction_deferrable")
        isolation =
            settings.value("default_transaction_isolation").flatMap { IsolationLevel(rawValue: $0) } ?? .readCommitted
        let shown: [String?] = ["isolation", "read_only", "deferrable"].map { settings.value("transaction_" + $0) }
        let defaults: [String?] = [isolation.rawValue, "off", isDeferrable ? "on" : "off"]
        showsDefaultModes = !isReadOnly && shown == defaults
        scansRows = settings.isOn("enable_seqscan")
        usesResultCache = settings.isOn("use_result_cache")
        isUTC = ["utc", "etc/utc", "gmt"].contains(settings.value("timezone")?.lowercased() ?? "utc")
    }
}
