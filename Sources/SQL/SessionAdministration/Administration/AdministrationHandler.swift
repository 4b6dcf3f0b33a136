internal import Base
internal import Catalog
internal import Columnar
internal import ControlStore
internal import Platform
internal import QueryExecution
internal import Reactor
internal import SQLSyntax
internal import SessionCore
internal import SessionDefinitions
internal import StreamHost
internal import Synchronization
internal import TableEngine

/// Statements on catalogs, datasets, tenants and users.
struct AdministrationHandler: StatementWork {
    let context: StatementContext

    /// Administrators only.
    func administer(_ statement: AdministrationStatement, _ parsed: ParsedQuery) async throws(LeibrixError) -> SQLExecution {
        try authorize(statement)
        return try await context.administering(parsed, tag: statement.tag) { () async throws(LeibrixError) in
            let notice = try await apply(statement)
            let options: [StatementOption] =
                switch statement {
                case .createDataset(let create): create.options
                case .alterDataset(_, let options): options
                default: []
                }
            return (notice.map { [$0] } ?? []) + context.wanted(options.compactMap(\.retentionWarning))
        }
    }

    func authorize(_ statement: AdministrationStatement) throws(LeibrixError) {
        let isAllowed = context.users.user(context.user.name)?.mayRun(statement) == true
        let isTransactional: Bool = try statement.effect(in: context) == .transactional
        try context.privileges.authorize(tag: statement.tag, isAllowed: isAllowed, isTransactional: isTransactional)
    }

    private func apply(_ statement: AdministrationStatement) async throws(LeibrixError) -> LeibrixError? {
        switch statement {
        case .createTenant, .alterTenant, .dropTenant, .createUser, .alterUser, .alterUserSetting, .dropUser, .grant, .revoke:
            return try await applyPrincipals(statement)
        case .createDatabase(let name, let options):
            try await DatabaseHandler(context).createDatabase(name, options)
            return nil
        case .dropDatabase(let name, let ifExists, let isForced): return try await DatabaseHandler(context).dropDatabase(name, ifExists, isForced)
        case .saved(let saved): return try await SavedItemHandler(context).perform(saved)
        default: break
        }
        guard let datasets = try context.datasets(for: statement) else {
            throw LeibrixError(.notSupported, "this database has no datasets", hint: "Connect to database \(SQLServerConfiguration.firstDatabase).")
        }
        switch statement {
        case .createCatalog(let name, let ifNotExists, let options):
            if ifNotExists, datasets.catalogNames.contains(name.name) { return exists("catalog", name) }
            try await context.stoppable { (check) async throws(LeibrixError) in
                try await datasets.stoppable(by: check).createCatalog(name.name, options: options.map(\.spec))
            }
        case .rollup(let rollup): return try await RollupHandler(context).run(rollup, datasets)
        case .dropCatalog(let name, let ifExists):
            if ifExists, !datasets.catalogNames.contains(name.name) { return missing("catalog", name) }
            let notice = try await context.server.mirrors.withLock({ $0 })?.release(catalog: name.name)
            try await located(name) { () async throws(LeibrixError) in try await datasets.dropCatalog(name.name) }
            return notice
        case .createDataset(let create):
            let name = Identifier(try context.names.createdDataset(create.name).key, position: create.name.position)
            if create.ifNotExists, datasets.datasetNames.contains(name.name) { return exists("dataset", name) }
            try context.names.requireTail(create.options)
            let options = try DatasetKeyHandler(context: context).options(of: create)
            try await located(create.source.parts[0]) { () async throws(LeibrixError) in
                try await context.stoppable(waitsForLoad: true) { (check) async throws(LeibrixError) in
                    try await datasets.stoppable(by: check).createDataset(
                        name.name, source: create.source.parts.map(\.name), options: options,
                        tenant: context.user.tenant)
                }
            }
            let created: DatasetSpec? = (datasets as? any DatasetDefinitions)?.definition(of: name.name)
            return created?.privacyNotice(options: options) ?? context.planner.dialectNotice(forNew: name.name)
        case .alterDataset(let name, let options):
            try context.names.requireTail(options)
            try await context.stoppable(waitsForLoad: true) { (check) async throws(LeibrixError) in
                try await datasets.stoppable(by: check)
                    .alterDataset(context.names.requireDataset(name).key, options: options.map(\.spec))
            }
            if try context.work.creates(dataset: context.names.requireDataset(name).key) {
                try context.showOwnRelations()
            }
        case .dropDataset(let name, let ifExists):
            if ifExists, try context.names.dataset(name) == nil { return missing("dataset", name.last) }
            let dataset = try context.names.requireDataset(name)
            try PolicyGuard(context).refuse(dropOf: dataset)
            try await DatasetReaders(context: context, dataset: dataset).markBeforeDrop()
            try await datasets.dropDataset(dataset.key)
            try context.showOwnRelations()
            return DatasetReaders(context: context, dataset: dataset).dropWarning
        default: break
        }
        return nil
    }

    /// An error without a position gets that of the name it is about.
    private func located(_ name: Identifier, _ body: () async throws(LeibrixError) -> Void) async throws(LeibrixError) {
        do throws(LeibrixError) { try await body() } catch {
            var error = error
            error.position = error.position ?? name.position
            throw error
        }
    }

    func exists(_ kind: String, _ name: Identifier) -> LeibrixError {
        LeibrixError(.duplicateObject, "\(kind) \"\(name.name)\" already exists, skipping")
    }

    private func missing(_ kind: String, _ name: Identifier) -> LeibrixError {
        LeibrixError(.undefinedObject, "\(kind) \"\(name.name)\" does not exist, skipping")
    }

    private func applyPrincipals(_ statement: AdministrationStatement) async throws(LeibrixError) -> LeibrixError? {
        try refuseSelfServiceByToken(statement)
        if case .alterUserSetting(let name, let setting, let value, _) = statement {
            try await DatabaseHandler(context).alterSetting(of: name, setting, value)
            return nil
        }
        try requireOwnTenant(statement)
        let principals = context.server.principals
        let keeper = context.server.tenantKeeper
        switch statement {
        case .createTenant(let name, let ifNotExists, let options):
            if ifNotExists, principals.tenant(name.name) != nil { return exists("tenant", name) }
            if principals.tenant(name.name) == nil { try requireFreeDelegateNames(in: name) }
            var tenant = try TenantRecord.make(name: name.name, options: options.map(\.spec))
            if !options.contains(where: { $0.spec.name == "auto_suspend" }) {
                tenant.autoSuspendMS = keeper?.defaultAutoSuspendMS(for: tenant)
            }
            try await blocking { [tenant] () throws(LeibrixError) in
                try keeper?.check(tenant)
                try principals.createTenant(tenant)
            }
            context.work.undo.steps.append { () async throws(LeibrixError) in try await dropTenant(name.name) }
        case .alterTenant(let name, let options): try await alterTenant(name.name, options.map(\.spec))
        case .dropTenant(let name, let ifExists):
            if ifExists, principals.tenant(name.name) == nil { return missing("tenant", name) }
            try context.requireLastOfMessage(statement.tag)
            try await dropTenant(name.name)
        case .createUser(let name, let ifNotExists, let attributes, _): return try await createUser(name, ifNotExists, attributes)
        case .alterUser(let name, let attributes, _): try await alterUser(name, attributes)
        case .dropUser(let names, let ifExists, _): return try await dropUsers(names, ifExists)
        case .grant(let grant): try await change(grant, isMember: true)
        case .revoke(let grant): try await change(grant, isMember: false)
        default: break
        }
        return nil
    }

    private func alterTenant(_ name: String, _ options: [SpecOption]) async throws(LeibrixError) {
        let (principals, keeper) = (context.server.principals, context.server.tenantKeeper)
        let before: TenantRecord? = principals.tenant(name)
        try await blocking { () throws(LeibrixError) in
            if name == TenantRecord.defaultName { try TenantRecord.checkDefault(options) }
            if let altered = try before?.altered(by: options) { try keeper?.check(altered) }
            try principals.alterTenant(name, options: options)
            if let tenant = principals.tenant(name) { try keeper?.tenantAltered(tenant) }
        }
        guard let before else { return }
        context.work.undo.steps.append { () async throws(LeibrixError) in
            try await blocking { () throws(LeibrixError) in
                try principals.restoreOptions(of: before)
                if let tenant = principals.tenant(name) { try keeper?.tenantAltered(tenant) }
            }
        }
    }

    private func dropTenant(_ name: String) async throws(LeibrixError) {
        let (principals, keeper) = (context.server.principals, context.server.tenantKeeper)
        try await blocking { () throws(LeibrixError) in
            try keeper?.tenantWillDrop(name)
            try principals.dropTenant(name)
            keeper?.tenantDropped(name)
        }
    }

    private func dropUsers(_ names: [Identifier], _ ifExists: Bool) async throws(LeibrixError) -> LeibrixError? {
        var notice: LeibrixError?
        for name in names {
            guard let record = context.users.user(name.name) else {
                guard ifExists else {
                    throw LeibrixError(.undefinedObject, "role \"\(name.name)\" does not exist", hint: "SHOW USERS lists them.", position: name.position)
                }
                notice = missing("role", name)
                continue
            }
            guard name.name != context.user.name else {
                throw LeibrixError(.objectInUse, "current user cannot be dropped", hint: "Connect as another administrator.", position: name.position)
            }
            try await TablePolicyHandler(context).reconcileHostViews()
            try await requireUnused(record, at: name.position)
            // Others may grant it something until the commit.
            context.work.undo.checks.append { () async throws(LeibrixError) in
                if context.users.user(record.name) == nil { try await requireUnused(record, at: nil) }
            }
            try await revokeOnDatabases(from: record)
            try await make(.drop(name.name))
        }
        return notice
    }

    private func requireUnused(_ role: UserRecord, at position: Int?) async throws(LeibrixError) {
        let streams: [StreamObject] = context.server.streams?.namedObjects ?? []
        let kept: [StreamObject] = streams.filter { context.work.views.dropped[$0.name] == nil }
        let mirrors: (any MirrorAdministration)? = context.server.mirrors.withLock { $0 }
        var object = RoleDependents(context.tableCatalog, streams: kept, mirrors: mirrors).object(naming: role.name)
        // What the transaction has dropped or revoked is still there for others.
        let committed = context.server.tables.map { RoleDependents($0.catalog, streams: streams, mirrors: mirrors) }
        let gone = object == nil ? committed?.object(naming: role.name) : nil
        let hasDraft: Bool = context.work.datasetChangeCount > 0 && role.tenant == context.user.tenant
        if hasDraft, let dataset = context.datasetDirectory.all.first(where: { $0.spec.access.names(role.name) }) {
            object = "privileges or policies for dataset \(dataset.spec.name)"
        }
        if object == nil, let keeper = context.server.tenantKeeper {
            object = try await context.server.engine.admission.complete { () throws(LeibrixError) in
                try keeper.object(naming: role, amongDatasets: !hasDraft)
            }
        }
        guard let object, object != gone else { return }
        throw LeibrixError(
            .objectInUse, "role \"\(role.name)\" cannot be dropped because some objects depend on it", detail: object,
            hint: "ALTER … OWNER TO another, and REVOKE what was granted.", position: position, sqlState: "2BP01")
    }

    func make(_ change: UserChange) async throws(LeibrixError) {
        try context.users.make(change)
        // System tables show stored roles, and the rest of the message may look there.
        if !context.transaction.isBlock, context.transaction.hasLaterStatements {
            try await context.users.reserveNewRoles()
        }
    }

    func checkRoles(_ roles: [Identifier], of name: Identifier) throws(LeibrixError) {
        for role in roles {
            _ = try context.privileges.existingUser(role)
            guard role.name != name.name, !context.users.roles(of: role.name).contains(name.name) else {
                throw LeibrixError(
                    .syntax, "role \"\(role.name)\" is a member of role \"\(name.name)\"", hint: "Memberships have no circles.", position: role.position,
                    sqlState: "0LP01")
            }
        }
    }

    /// The role `admin` makes administrators; every other role gives its privileges.
    private func change(_ grant: GrantStatement, isMember: Bool) async throws(LeibrixError) {
        guard case .role(let role) = grant.privilege else { throw LeibrixError(.internal, "privileges are granted elsewhere") }
        let isAdmin = role.name == UserRecord.adminName
        for name in grant.users {
            _ = try context.privileges.existingUser(name)
            if isMember, !isAdmin { try checkRoles([role], of: name) }
            if !isMember { _ = try context.privileges.existingUser(role) }
            try await make(
                .alter(name.name) { user in
                    if isAdmin {
                        user.isAdministrator = isMember
                    } else if isMember {
                        user.memberOf.insert(role.name)
                    } else {
                        user.memberOf.remove(role.name)
                    }
                })
        }
    }

    /// The control store writes to disk, and hashing a password takes milliseconds: not on an event loop.
    func blocking(_ body: @escaping @Sendable () throws(LeibrixError) -> Void) async throws(LeibrixError) {
        try await context.takeTurn(body)
    }
}
