// CREATE DATABASE and DROP DATABASE. A database is a set of schemas and tables under the tenant's users and bounds; a client sees the one that it is
// connected to and no other. Datasets and streams are the tenant's first database's.
internal import Base
internal import Catalog
internal import Collations
internal import ControlStore
internal import SQLSyntax
internal import SessionCore
internal import SessionDefinitions

struct DatabaseHandler: StatementWork {
    let context: StatementContext

    func createDatabase(_ name: Identifier, _ options: [StatementOption]) async throws(LeibrixError) {
        var record = DatabaseRecord(name: name.name, owner: context.user.name)
        try ObjectName.check(name.name, kind: "database")
        let tenant = context.server.principals.tenant(context.user.tenant) ?? TenantRecord(name: context.user.tenant)
        guard !context.server.isDatabase(name.name, tenant) else {
            throw LeibrixError(.duplicateObject, "database \"\(name.name)\" already exists", hint: "Choose another name.", position: name.position, sqlState: "42P04")
        }
        guard tenant.databases.count < DatabaseRecord.countMax else {
            throw LeibrixError(
                .limitExceeded, "a tenant has at most \(DatabaseRecord.countMax) databases besides its first", hint: "DROP DATABASE one, or make a schema.",
                position: name.position)
        }
        var template: String?
        for option in options {
            switch option.name.name {
            case "owner": if let owner = option.value.word { record.owner = try context.privileges.existingUser(Identifier(owner, position: option.position)) }
            case "template": template = try self.template(option, tenant)
            case "locale", "lc_collate", "lc_ctype", "locale_provider", "icu_locale": break
            default: try check(option)
            }
        }
        record.collation = try await collation(options, copying: template.flatMap(tenant.database))
        let (made, source, keeper) = (record, template, try requireKeeper())
        let handler = AdministrationHandler(context)
        try await context.users.reserveNewRoles()
        try await handler.blocking { () throws(LeibrixError) in
            try keeper.createDatabase(made, of: tenant.name, copying: source)
        }
        context.work.undo.steps.append { () async throws(LeibrixError) in
            try await handler.blocking { () throws(LeibrixError) in
                try keeper.dropDatabase(made.name, of: tenant.name, isForced: false)
            }
        }
    }

    /// The default collation that the options ask for; nil for the order of bytes. A copy has its template's.
    private func collation(_ options: [StatementOption], copying template: DatabaseRecord?) async throws(LeibrixError)
        -> String?
    {
        func word(_ name: String) -> String? { options.first { $0.name.name == name }?.value.word }
        let provider: String = word("locale_provider")?.lowercased() ?? "libc"
        let icuLocale: String? = word("icu_locale") ?? word("locale")
        guard provider == "libc" && word("icu_locale") == nil || provider == "icu" && icuLocale != nil else {
            throw LeibrixError(
                .notSupported, "this LOCALE_PROVIDER of a database is not supported",
                hint: "Write LOCALE 'en_US.UTF-8', or LOCALE_PROVIDER icu ICU_LOCALE 'en'.")
        }
        // Letters have Unicode's cases under every locale.
        if let letters = word("lc_ctype"), CollationName.ofLibc(letters) == nil { throw CollationName.unknown(letters) }
        guard let locale = provider == "icu" ? icuLocale : word("lc_collate") ?? word("locale") else {
            return template?.collation
        }
        guard let name = provider == "icu" ? CollationName.ofICU(locale) : CollationName.ofLibc(locale) else {
            throw CollationName.unknown(locale)
        }
        guard template == nil || name == template?.collation ?? CollationName.bytes else {
            throw LeibrixError(
                .invalidOption, "a copy of a database has the locale of its template", hint: "Leave the locale out.")
        }
        if name == CollationName.bytes { return nil }
        try await context.run([CollationName.probe(name)])
        return name
    }

    private func requireKeeper() throws(LeibrixError) -> any TenantKeeper {
        if let keeper = context.server.tenantKeeper { return keeper }
        throw LeibrixError(.notSupported, "this server has one database", hint: "Start it with a data directory.")
    }

    /// The database that is copied; nil for an empty one.
    private func template(_ option: StatementOption, _ tenant: TenantRecord) throws(LeibrixError) -> String? {
        guard let name = option.value.word, !["template0", "template1"].contains(name) else { return nil }
        if tenant.database(name) != nil { return name }
        guard context.server.isDatabase(name, tenant) else {
            throw LeibrixError(.undefinedDatabase, "template database \"\(name)\" does not exist", hint: "Leave TEMPLATE out for an empty one.", position: option.position)
        }
        throw LeibrixError(.notSupported, "database \"\(name)\" cannot be copied", hint: "Leave TEMPLATE out for an empty one.", position: option.position)
    }

    /// ALTER ROLE … SET: for sessions that begin from then on.
    func alterSetting(of name: Identifier, _ setting: Identifier?, _ value: SettingValue) async throws(LeibrixError) {
        let role = try context.privileges.existingUser(name)
        guard context.users.user(role)?.tenant == context.user.tenant || context.user.tenant == TenantRecord.defaultName else {
            throw LeibrixError(.permissionDenied, "permission denied to alter role \"\(role)\"", hint: "It belongs to another tenant.", position: name.position)
        }
        var text: String?
        if let setting, case .values(let values) = value {
            let written = values.map { sqlIdentifierIfNeeded($0) }.joined(separator: ", ")
            text = values.count == 1 && SettingDefinition.table[setting.name]?.isList != true ? values[0] : written
            var trial = context.settings
            do throws(LeibrixError) { try trial.start(setting.name, text ?? "") } catch {
                var error = error
                error.position = setting.position
                throw error
            }
        }
        try await AdministrationHandler(context).make(
            .alter(role) { [text] record in
                if let setting { record.settings[setting.name] = text } else { record.settings = [:] }
            })
    }

    /// What can be said of a database and is so anyway.
    private func check(_ option: StatementOption) throws(LeibrixError) {
        let word = option.value.word?.lowercased()
        let isSo: Bool
        let hint: String
        switch option.name.name {
        case "encoding":
            isSo = ["utf8", "utf-8", "unicode"].contains(word) || option.value == .integer(6)
            hint = "Texts are UTF-8."
        case "tablespace": (isSo, hint) = (word == "pg_default", "There is one place for data.")
        case "connection_limit": (isSo, hint) = (option.value == .integer(-1), "CREATE TENANT … WITH (concurrency = n) bounds statements.")
        case "allow_connections": (isSo, hint) = (option.value == .boolean(true), "Drop the database where nobody is to connect.")
        case "is_template": (isSo, hint) = (option.value == .boolean(false), "Every database may be copied by CREATE DATABASE … TEMPLATE.")
        case "strategy": (isSo, hint) = (["file_copy", "wal_log"].contains(word), "Leave it out.")
        default: (isSo, hint) = (false, "Leave it out.")
        }
        guard !isSo, option.value != .null else { return }
        throw LeibrixError(
            .notSupported, "\(option.name.name.uppercased()) of a database is not supported", hint: hint, position: option.position)
    }

    /// The notice of IF EXISTS.
    func dropDatabase(_ name: Identifier, _ ifExists: Bool, _ isForced: Bool) async throws(LeibrixError) -> LeibrixError? {
        guard name.name != context.server.configuration.database else {
            throw LeibrixError(
                .objectInUse, "cannot drop the currently open database", hint: "Connect to database \(SQLServerConfiguration.firstDatabase).", position: name.position,
                sqlState: "55006")
        }
        let tenant = context.server.principals.tenant(context.user.tenant) ?? TenantRecord(name: context.user.tenant)
        guard tenant.database(name.name) != nil else {
            guard !context.server.isDatabase(name.name, tenant) else {
                throw LeibrixError(.objectInUse, "database \"\(name.name)\" is always there", hint: "Drop its schemas and tables.", position: name.position)
            }
            if ifExists { return LeibrixError(.undefinedDatabase, "database \"\(name.name)\" does not exist, skipping", sqlState: "00000") }
            throw LeibrixError(.undefinedDatabase, "database \"\(name.name)\" does not exist", hint: "SELECT datname FROM pg_database lists them.", position: name.position)
        }
        guard context.user.isAdministrator || tenant.database(name.name)?.owner == context.user.name else {
            throw LeibrixError(.permissionDenied, "must be owner of database \(name.name)", hint: "Ask its owner, or an administrator.", position: name.position)
        }
        try context.requireLastOfMessage("DROP DATABASE")
        let keeper = try requireKeeper()
        try await AdministrationHandler(context).blocking { () throws(LeibrixError) in try keeper.dropDatabase(name.name, of: tenant.name, isForced: isForced) }
        return nil
    }
}

extension OptionValue {
    fileprivate var word: String? {
        switch self {
        case .string(let text), .word(let text): text
        default: nil
        }
    }
}
