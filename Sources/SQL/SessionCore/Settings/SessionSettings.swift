// A session's settings in three layers: what it started with, what SET changed, and what SET LOCAL changed until the end
// of the transaction. Only differences from the server's defaults are kept, so that an idle session costs little.
//
// A transaction remembers the layer of SET as it was; rolling back, also to a savepoint, puts it back. Committing drops
// the local layer only.
package import Base
internal import Catalog
internal import DuckDBKit
internal import Reactor
package import SQLSyntax

package struct SessionSettings: Sendable {
    private let defaults: SettingsDefaults
    /// From the startup message: what RESET goes back to.
    private var started: [String: String] = [:] { didSet { valuesChanged() } }
    package private(set) var layers = SettingLayers() { didSet { valuesChanged() } }
    /// What SET ROLE has named.
    private(set) var role: String?
    private(set) var derived: DerivedSettings?
    private var knownDigest: String?
    /// The layers when the transaction began.
    private var atBegin: SettingLayers?
    /// Names of reported settings whose value may have changed.
    private var touched: Set<String> = []
    private let claims: ClaimsGuard
    private var tokenClaims: String?
    var usage: SessionUsage?
    /// Throws for a role that the session's user may not take.
    private let checkRole: @Sendable (String) throws(LeibrixError) -> Void

    init(
        _ defaults: SettingsDefaults, fixed: [String: String], claims: ClaimsGuard,
        checkRole: @escaping @Sendable (String) throws(LeibrixError) -> Void
    ) {
        self.defaults = defaults
        self.claims = claims
        self.checkRole = checkRole
        started = fixed
        touched = Set(SettingDefinition.all.filter(\.isReported).map(\.name))
    }

    /// The value of a known or made-up setting; nil if there is none of this name.
    package func value(_ name: String) -> String? {
        guard name == "statement_timeout", let usage else { return ownValue(name) }
        return String(usage.quotas.timeoutMS(own: integer(name)))
    }

    private func ownValue(_ name: String) -> String? {
        if name == "transaction_read_only", defaults.isFollower || isAlwaysReadOnly { return "on" }
        // Not for a refusal that passes: sessions keep what they derive from this.
        if defaults.fence?()?.code == .readOnlyTransaction, name.hasSuffix("transaction_read_only") { return "on" }
        if let value = layers.local[name] ?? layers.session[name] ?? started[name] {
            let isForged =
                name == TokenIdentity.settingName && value != tokenClaims && !value.isEmpty && !claims.allowsSetting
            return isForged ? tokenClaims : value
        }
        // What a transaction has not said for itself is what transactions begin with.
        return name.hasPrefix("transaction_") && name != "transaction_timeout" ? value("default_" + name) ?? defaults.values[name] : defaults.values[name]
    }

    private mutating func valuesChanged() {
        forgetDerived()
        role = (layers.local["role"] ?? layers.session["role"] ?? started["role"]).flatMap { $0 == "none" ? nil : $0 }
    }

    func integer(_ name: String) -> Int { ownValue(name).flatMap { Int($0) } ?? 0 }

    /// What statements ask at every turn. Kept until a setting or the definitions of tables change.
    mutating func derive(
        catalog: String?, user: String, version: PlanVersion, temporary: String?, access: (UInt64, AccessProfile),
        tableSchemas: () -> [String]
    ) -> DerivedSettings {
        let made = DerivedSettings(
            self, catalog: catalog, user: user, version: version, tableSchemas: tableSchemas(), temporary: temporary,
            access: access)
        derived = made
        return made
    }

    mutating func forgetDerived() { (derived, knownDigest) = (nil, nil) }

    /// What BEGIN sets.
    static let ofTransaction: Set<String> = [
        "transaction_isolation", "transaction_read_only", "transaction_deferrable",
    ]

    /// Equal in two sessions whose queries mean the same. Empty if they must all run here: an idle timeout would end a
    /// session that is busy at a replica.
    mutating func digest(user: UserRecord, login: UserRecord) -> String {
        if let knownDigest { return knownDigest }
        let timeouts = ["idle_session_timeout", "idle_in_transaction_session_timeout"]
        var digest = ""
        if isOn("replica_reads"), timeouts.allSatisfy({ integer($0) == 0 }) {
            let names = Set(started.keys).union(layers.session.keys).union(layers.local.keys)
            let changed = names.subtracting(Self.ofTransaction).filter { ownValue($0) != defaults.values[$0] }.sorted()
            let users: JSON = [.string(user.name), .bool(user.isAdministrator), .bool(login.isAdministrator)]
            let all = JSON.array([users] + changed.map { [.string($0), .optional(ownValue($0))] })
            digest = Base64.encode(Digest.sha256(Array(all.text().utf8)))
        }
        knownDigest = digest
        return digest
    }

    /// Whoever opens a session with transaction_read_only, as for an agent's request, asks for all its transactions.
    /// So does a role's read_only.
    var isAlwaysReadOnly: Bool { started["transaction_read_only"] == "on" || usage?.quotas.isReadOnly == true }

    package var isLocallyReadOnly: Bool { layers.local["transaction_read_only"] == "on" }

    package func isOn(_ name: String) -> Bool { value(name) == "on" }

    /// The value, or `undefinedObject` with the nearest name.
    package func required(_ name: String, position: Int? = nil) throws(LeibrixError) -> String {
        guard let value = value(name) else { throw unknown(name, position) }
        return value
    }

    private func unknown(_ name: String, _ position: Int?) -> LeibrixError {
        LeibrixError(
            .undefinedObject, "unrecognized configuration parameter \"\(name)\"",
            hint: nearestName(to: name, among: SettingDefinition.all.map(\.name)).map { "Did you mean \"\($0)\"?" }
                ?? "SHOW ALL lists the settings.", position: position)
    }

    package mutating func set(_ name: String, _ values: [String], _ scope: SettingScope, position: Int? = nil)
        throws(LeibrixError)
    {
        let value = try checked(name, values, position)
        if SettingDefinition.table[name] == nil, started[name] == nil {
            try checkCount(name)
            // A made-up setting stays known, and is empty when what set it is over.
            started[name] = ""
        }
        if scope == .local {
            layers.local[name] = value
        } else {
            layers.session[name] = value
            layers.local[name] = nil
        }
        touched.insert(name)
    }

    /// A setting that the startup message gives: it is the session's own default.
    package mutating func start(_ name: String, _ value: String) throws(LeibrixError) {
        started[name] = try checked(name, SettingDefinition.table[name]?.isList == true ? Self.listElements(value) : [value], nil)
        touched.insert(name)
    }

    /// The claims of the token that the client logged in with.
    mutating func setClaims(_ claims: JSON) {
        tokenClaims = claims.text()
        started[TokenIdentity.settingName] = tokenClaims
    }

    private func checked(_ name: String, _ values: [String], _ position: Int?) throws(LeibrixError) -> String {
        if name.lowercased() == TokenIdentity.settingName, !claims.allowsSetting {
            throw LeibrixError(
                .permissionDenied, "permission denied to set parameter \"\(name)\"",
                detail: "The session logged in with a token, or a policy, view or function reads the parameter.",
                hint: "Ask an administrator: GRANT SET ON PARAMETER \(TokenIdentity.settingName) TO a role of yours.",
                position: position)
        }
        guard let definition = SettingDefinition.table[name] else {
            guard name.contains("."), !name.hasPrefix("leibrix.") else { throw unknown(name, position) }
            return values.joined(separator: ", ")
        }
        if name == "session_replication_role", value("is_superuser") != "on" {
            throw LeibrixError(.permissionDenied, "permission denied to set parameter \"\(name)\"", hint: "Only administrators load rows unchecked.", position: position)
        }
        do throws(LeibrixError) {
            // PostgreSQL compares encodings by their letters and digits alone; asyncpg sends the name with its quotes.
            let isEncoding = name == "client_encoding"
            let plain = isEncoding ? values.map { $0.filter { $0.isLetter || $0.isNumber } } : values
            let value = try definition.canonical(plain, zones: defaults.zones, current: self.value(name))
            if name == "role", value != "none" { try checkRole(value) }
            return isEncoding ? Self.encodings[value] ?? value.uppercased() : value
        } catch {
            var error = error
            error.position = position
            throw error
        }
    }

    /// As PostgreSQL calls what has several names.
    private static let encodings = [
        "unicode": "UTF8", "iso88591": "LATIN1", "iso88592": "LATIN2", "iso885915": "LATIN9", "windows1250": "WIN1250", "windows1251": "WIN1251",
        "windows1252": "WIN1252",
        "win": "WIN1251", "sqlascii": "SQL_ASCII",
    ]

    private func checkCount(_ name: String) throws(LeibrixError) {
        guard started.count < SettingDefinition.all.count + SessionLimits.customSettingsMax else {
            throw LeibrixError(.limitExceeded, "a session has too many settings of its own", hint: "A new connection has none.")
        }
    }

    /// The internal way: values the session itself decides (transaction_isolation ..).
    mutating func impose(_ name: String, _ value: String?) {
        if let value, self.value(name) == value { return }
        layers.local[name] = value
        touched.insert(name)
    }

    mutating func reset(_ name: String, isLocal: Bool = false, position: Int? = nil) throws(LeibrixError) {
        if value(name) == nil { try set(name, [""], .local, position: position) }
        if isLocal {
            layers.local[name] = started[name] ?? defaults.values[name] ?? (name == "role" ? "none" : nil)
        } else {
            (layers.session[name], layers.local[name]) = (nil, nil)
        }
        touched.insert(name)
    }

    /// The role and the transaction's modes stay.
    mutating func resetAll() {
        touched.formUnion(layers.session.keys)
        touched.formUnion(layers.local.keys)
        layers = SettingLayers(
            session: layers.session.filter { $0.key == "role" },
            local: layers.local.filter { $0.key == "role" || Self.ofTransaction.contains($0.key) })
    }

    /// Puts back an older state of the layers: ROLLBACK, ROLLBACK TO.
    mutating func restore(_ older: SettingLayers) {
        touched.formUnion(layers.session.keys)
        touched.formUnion(layers.local.keys)
        layers = older
        touched.formUnion(layers.session.keys)
        touched.formUnion(layers.local.keys)
    }

    /// Puts back what some of them were: a function with SET has ended.
    package mutating func restore(_ names: some Sequence<String>, of older: SettingLayers) {
        for name in names {
            layers.local[name] = older.local[name]
            touched.insert(name)
        }
    }

    mutating func beginTransaction() { atBegin = layers }

    mutating func endTransaction(committed: Bool) {
        guard let before = atBegin else { return }
        atBegin = nil
        if committed {
            // Untouched where nothing was local: a change of layers makes statements derive them anew.
            guard !layers.local.isEmpty else { return }
            touched.formUnion(layers.local.keys)
            layers.local = [:]
        } else {
            var older = before
            older.local = [:]
            restore(older)
        }
    }

    /// Reported settings to tell the client, once.
    mutating func takeReported() -> [(name: String, value: String)] {
        guard !touched.isEmpty else { return [] }
        let names = touched.filter { SettingDefinition.table[$0]?.isReported == true }.sorted()
        touched = []
        return names.map { (SettingsDefaults.shown($0), value($0) ?? "") }
    }

    /// All settings by shown name, ordered, with what they are.
    package func all() -> [(name: String, value: String, summary: String)] {
        SettingDefinition.all.map { (SettingsDefaults.shown($0.name), value($0.name) ?? "", $0.summary) }
            .sorted { $0.name.lowercased() < $1.name.lowercased() }
    }
}

extension SessionSettings {
    /// The elements of a list of names as a setting's value spells it: a, "B c".
    static func listElements(_ value: String) -> [String] {
        var elements: [String] = []
        var current = ""
        var quoted = false
        var wasQuoted = false
        for character in value.unicodeScalars {
            switch character {
            case "\"":
                quoted.toggle()
                wasQuoted = true
            case "," where !quoted:
                elements.append(current)
                current = ""
                wasQuoted = false
            case " " where !quoted: break
            default: current += quoted || wasQuoted ? String(character) : String(character).lowercased()
            }
        }
        if !current.isEmpty || wasQuoted { elements.append(current) }
        return elements.filter { !$0.isEmpty }
    }

    /// The usable schemas among search_path's, in order; `main` is public.
    func schemas(user: String, _ tableSchemas: [String]) -> [String] {
        let known = ["pg_catalog", "information_schema", "leibrix"] + tableSchemas
        let wanted = Self.listElements(value("search_path") ?? "").map { $0 == "main" ? "public" : $0 == "$user" ? user : $0 }
        return wanted.filter { known.contains($0) }
    }

    var changedStyles: [String] { SettingDefinition.changedStyles(value) }

    /// What an executor must have applied. Unqualified names are looked up in search_path, then in pg_catalog.
    func profile(catalog: String?, user: String, tableSchemas: [String], temporary: String? = nil) -> ExecutionProfile {
        let zone = value("timezone") ?? "UTC"
        let dialect = value("sql_dialect").flatMap { SQLDialect(rawValue: $0) } ?? .automatic
        let order = value("datestyle").flatMap { DayOrder(rawValue: String($0.suffix(3))) } ?? .monthFirst
        let thresholds = SIMD3(SettingDefinition.likeness.map { value($0.name).flatMap { Double($0) } ?? 0 })
        let likeness = thresholds == ExecutionProfile.usualLikeness ? nil : thresholds
        guard let catalog else { return ExecutionProfile(searchPath: "", timeZone: zone, dialect: dialect, dayOrder: order, likeness: likeness) }
        var schemas = schemas(user: user, tableSchemas)
        if !schemas.contains("pg_catalog") { schemas.append("pg_catalog") }
        if let temporary { schemas.insert(temporary, at: 0) }
        let path = schemas.map { "\(catalog).\(sqlIdentifierIfNeeded($0))" }.joined(separator: ",")
        return ExecutionProfile(searchPath: path, timeZone: zone, dialect: dialect, dayOrder: order, likeness: likeness)
    }
}
