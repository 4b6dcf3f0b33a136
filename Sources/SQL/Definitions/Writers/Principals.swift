// Tenants, roles and catalogs as statements.
internal import Base
package import Catalog
internal import Columnar
package import SQLSyntax
internal import SessionBasics

extension Definition {
    /// What stands for a secret's value.
    package static let hiddenValue: String = "***"

    /// `suspendsByDefault`: a tenant that does not name `auto_suspend` would get the server's.
    package init(_ tenant: TenantRecord, suspendsByDefault: Bool = false) {
        self.init(.tenant, name: tenant.name)
        var options: [SpecOption] = tenant.options
        if tenant.name == TenantRecord.defaultName {
            if !options.isEmpty { statements = ["ALTER TENANT \(sqlIdentifier(tenant.name)) SET \(options.sql)"] }
            return
        }
        if suspendsByDefault, tenant.autoSuspendMS == nil { options.append(SpecOption("auto_suspend", .null)) }
        statements = ["CREATE TENANT \(key.sql)" + (options.isEmpty ? "" : " WITH \(options.sql)")]
    }

    package init(_ user: UserRecord, mayCreateSchemas: Bool) {
        self.init(.role, name: user.name)
        if user.name != UserRecord.adminName { setAttributes(UserAttributes(user), limits: user.limits.options) }
        grants = Set(user.memberOf.map { Grant.membership(of: user.name, in: $0) })
        if mayCreateSchemas { grants.insert(Grant(Grant.databaseCreation, to: user.name)) }
        if user.maySetClaims { grants.insert(Grant(Grant.claims, to: user.name)) }
        for (name, text) in user.settings {
            settings[name] = Self.isList(setting: name) && !text.isEmpty ? text : sqlString(text)
        }
    }

    /// Gives a role its statement.
    package mutating func setAttributes(_ attributes: UserAttributes) {
        setAttributes(attributes, limits: attributes.limits.map(\.spec))
    }

    private mutating func setAttributes(_ attributes: UserAttributes, limits: [SpecOption]) {
        self.attributes = attributes
        var words: [String] = attributes.flags.filter(\.isSet).map(\.word) + attributes.passwordClause
        if !limits.isEmpty { words.append("WITH " + limits.sql) }
        statements = [(["CREATE ROLE", key.sql] + words).joined(separator: " ")]
    }

    package init(_ catalog: CatalogSpec) {
        self.init(.catalog, name: catalog.name)
        let texts: [String: String] = catalog.options.merging(catalog.secrets.mapValues { _ in Self.hiddenValue }) {
            $1
        }
        let options: [SpecOption] = texts.sorted { $0.key < $1.key }.map { SpecOption($0.key, .string($0.value)) }
        statements = [
            "CREATE CATALOG \(key.sql) WITH \(([SpecOption("type", .string(catalog.type.rawValue))] + options).sql)"
        ]
    }
}

extension UserAttributes {
    /// With a password that is hidden.
    init(_ user: UserRecord) {
        self.init()
        (canLogIn, isAdmin) = (user.mayLogIn, user.isAdministrator)
        (createsDatabases, hasTrustedSQL) = (user.mayCreateDatabases, user.hasTrustedSQL)
        if user.password != nil || user.mayLogIn { password = .some(user.password.map { _ in Definition.hiddenValue }) }
    }

    package var flags: [(word: String, isSet: Bool)] {
        [
            ("LOGIN", canLogIn == true), ("SUPERUSER", isAdmin == true), ("CREATEDB", createsDatabases == true),
            ("TRUSTED_SQL", hasTrustedSQL == true),
        ]
    }

    var passwordClause: [String] { password.map { ["PASSWORD " + ($0.map { sqlString($0) } ?? "NULL")] } ?? [] }

    /// What a later ALTER ROLE says takes the place of what this has.
    package mutating func merge(_ later: UserAttributes) {
        (canLogIn, isAdmin) = (later.canLogIn ?? canLogIn, later.isAdmin ?? isAdmin)
        createsDatabases = later.createsDatabases ?? createsDatabases
        hasTrustedSQL = later.hasTrustedSQL ?? hasTrustedSQL
        if let given = later.password { password = .some(given) }
        let names: [String] = later.limits.map(\.name.name)
        limits = limits.filter { !names.contains($0.name.name) } + later.limits
    }
}

extension TenantRecord {
    /// Those that it has, by their names.
    var options: [SpecOption] {
        let sizes: [(String, Int64?)] = [("memory", memoryBytes), ("dataset_memory", datasetMemoryBytes)]
        let counts: [(String, Int64?)] = [
            ("cpu", cpu), ("cpu_reserved", cpuReserved), ("concurrency", concurrency), ("queue", queue),
            ("max_scan_rows", maxScanRows), ("max_result_rows", maxResultRows), ("max_datasets", maxDatasets),
            ("max_epochs", maxEpochs), ("connections", connections),
        ]
        let durations: [(String, Int64?)] = [
            ("statement_timeout", statementTimeoutMS), ("max_cpu_time", maxCPUTimeMS), ("auto_suspend", autoSuspendMS),
            ("resume_wait", resumeWaitMS), ("latency_target", latencyTargetMS),
        ]
        let words: [(String, String?)] = [
            ("on_limit", onLimit?.rawValue), ("isolation", isolation?.rawValue), ("dialect", dialect?.rawValue),
        ]
        var values: [String: Value] = [:]
        for case (let name, let bytes?) in sizes {
            let text: String = ByteSize.spelled(bytes)
            values[name] = ByteSize.parse(text) == bytes ? .string(text) : .integer(bytes)
        }
        for case (let name, let count?) in counts { values[name] = .integer(count) }
        for case (let name, let ms?) in durations {
            values[name] = .string(CalendarDuration(milliseconds: ms).description)
        }
        for case (let name, let word?) in words { values[name] = .string(word) }
        for (name, path) in TenantPlaces.members {
            guard let list = places?[keyPath: path], !list.isEmpty else { continue }
            values[name] = .list(list.sorted().map { .string($0) })
        }
        return values.sorted { $0.key < $1.key }.map { SpecOption($0.key, $0.value) }
    }
}

extension [SpecOption] {
    /// (name = value, …)
    var sql: String {
        let items: [String] = map { option in
            let isPlain: Bool = sqlIdentifierIfNeeded(option.name) == option.name
            return "\(isPlain ? option.name : sqlString(option.name)) = \(Self.sql(of: option.value))"
        }
        return "(\(items.joined(separator: ", ")))"
    }

    private static func sql(of value: Value) -> String {
        switch value {
        case .integer(let number): String(number)
        case .double(let number): String(number)
        case .boolean(let flag): String(flag)
        case .string(let text): sqlString(text)
        case .list(let values): "[\(values.map { sql(of: $0) }.joined(separator: ", "))]"
        default: "NULL"
        }
    }

    /// What SET must name to make these of `old`. An option that is gone gets NULL.
    func changes(from old: [SpecOption]) -> [SpecOption] {
        let gone: [SpecOption] = old.filter { before in !contains { $0.name == before.name } }
        return filter { new in !old.contains { $0.name == new.name && $0.value == new.value } }
            + gone.map { SpecOption($0.name, .null) }
    }
}
