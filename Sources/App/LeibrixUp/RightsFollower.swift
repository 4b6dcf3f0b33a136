// Keeps the rights on a drop-in server within those of its source. Each period it asks the source whether a right has
// changed, and revokes what `RightsLedger` says. It grants only to the URI's user. It runs apart from the import of new
// tables, so that no load delays a REVOKE.
internal import Backups
internal import Base
internal import Catalog
internal import Collations
internal import ControlStore
internal import DatasetEngine
internal import DropIn
internal import LeibrixServer
internal import Mirrors
internal import Platform
internal import PostgresConnector
internal import Session
internal import TableEngine

actor RightsFollower {
    typealias Run = @Sendable (String) async throws(LeibrixError) -> [[String]]

    /// What the source said when its rights last changed.
    private struct Findings: Sendable {
        let version: String
        let session: SourceSession
        let rights: SourceRights
        /// The collations on which policies could rely.
        let verified: Set<String>
        var readings: [DatasetName: SourceRights.Reading] = [:]
    }

    /// Sessions are warned when no check has succeeded for so many periods, and at least for so long.
    private static let periodsUntilWarning: Int64 = 3
    private static let warningMSMin: Int64 = 10_000

    /// Why the URI's user, and why all other roles, get no grant on a relation.
    private(set) var withheld: [String: String] = [:]
    private(set) var ungranted: [String: String] = [:]
    private let server: DropInServer
    private var collations: SourceCollations?
    private let run: Run
    private let say: @Sendable (String) -> Void
    private let directory: String
    private let periodMS: Int64
    private var ledger = RightsLedger()
    /// What the control store has; nil until it has one.
    private var storedLedger: RightsLedger?
    private var isChecking: Bool = false
    /// The state for which the last complete check decided, with its rules.
    private var decided: (found: Findings, versions: [DatasetName: String], rules: SourceRules)?
    /// The `otherGrants` of that check. One that the user lacks afterwards was revoked by an administrator.
    private var appliedGrants: Set<OtherGrant> = []

    private var isLoginRestricted: Bool { server.parts.principals.user(ledger.login)?.isAdministrator == false }

    /// Before the first import has ended, there is nothing that anybody may read.
    private var hasImported: Bool { storedLedger != nil || Files.exists(directory + "/access.sql") }

    init(
        _ server: DropInServer, directory: String, periodMS: Int64, run: @escaping Run,
        say: @escaping @Sendable (String) -> Void
    ) {
        (self.server, self.directory, self.periodMS) = (server, directory, periodMS)
        (self.run, self.say) = (run, say)
    }

    private var verified: Set<String> { server.home.sql.collations.imported?.verified ?? [] }

    func importCollations() async throws(LeibrixError) {
        collations = try await server.importCollations(after: collations)
    }

    /// Until the task is cancelled.
    func follow() async {
        try? await loadLedger()
        if hasImported { noteSuccess() }
        repeat {
            do throws(LeibrixError) {
                try await loadLedger()
                if hasImported { try await check() }
            } catch {
                Log.warning("up.rights_unread", .text("error", error.message))
                server.home.sql.rightsCheck.withLock { $0?.failure = error.message }
            }
        } while (try? await Task.sleep(for: .milliseconds(periodMS))) != nil
    }

    /// With `user`, as at each start: that user is granted all that it reads at the source.
    func check(for user: (atSource: String, login: String)? = nil) async throws(LeibrixError) {
        while isChecking {
            guard (try? await Task.sleep(for: .milliseconds(10))) != nil else { return }
        }
        isChecking = true
        defer { isChecking = false }
        try await loadLedger()
        do throws(LeibrixError) { try await apply(for: user) } catch {
            await saveLedger()
            throw error
        }
        await saveLedger()
    }

    private func apply(for user: (atSource: String, login: String)?) async throws(LeibrixError) {
        if let user {
            (ledger.sourceUser, ledger.login, decided, appliedGrants) = (user.atSource, user.login, nil, [])
        }
        let (objects, versions) = server.imported
        let isCurrent: Bool = decided?.versions == versions && decided?.found.verified == verified
        let known: String? = isCurrent ? decided?.found.version : nil
        if let found = try await ask(about: objects, unless: known) {
            try await decide(found, objects, versions, isStart: user != nil)
        } else if let rules = decided?.rules {
            try await revoke(by: rules, isQuiet: false)
        }
        noteSuccess()
    }

    private func decide(
        _ found: Findings, _ objects: ImportedObjects, _ versions: [DatasetName: String], isStart: Bool
    ) async throws(LeibrixError) {
        guard found.session.user == ledger.sourceUser else {
            throw LeibrixError(.notReady, "leibrix up has not completed a start as the user \(found.session.user)")
        }
        var script = AccessScript(found.rights, found.session, objects, login: ledger.login)
        let rules = SourceRules(script, readWhole: Set(found.readings.filter { $0.value == .whole }.keys))
        ledger.record(rules)
        try await revoke(by: rules, isQuiet: isStart && !hasImported)
        script.ledger = ledger
        try Files.replace(directory + "/access.sql", with: Array(script.text.utf8))
        ungranted = Dictionary(script.ungranted.map { ($0.key.description, $0.value) }) { $1 }
        // Before a new table is granted.
        try await importCollations()
        // An administrator's REVOKE from the user stands until the relation, or the user's right to it, changes.
        let changed: [DatasetName: SourceRights.Reading] = found.readings.filter { name, reading in
            versions[name] != decided?.versions[name] || reading != decided?.found.readings[name]
        }
        try await grant(changed, objects)
        let others: [OtherGrant: Bool] = otherGrants(found.rights, objects)
        for (grant, isHeld) in others where !isHeld && !appliedGrants.contains(grant) {
            _ = try await run("GRANT \(grant.right) TO \(sqlIdentifier(ledger.login))")
        }
        (decided, appliedGrants) = ((found, versions, rules), Set(others.keys))
    }

    /// nil if the source's rights still have the version `known`.
    private func ask(about objects: ImportedObjects, unless known: String?) async throws(LeibrixError) -> Findings? {
        try await server.withSource { [verified] (source) throws(LeibrixError) -> Findings? in
            let query: SourceQuery = { (sql, width) throws(LeibrixError) in try source.rows(sql, width: width) }
            // First, so that a change during the other queries is noticed by the next check.
            let version: String = try SourceRights.version(query)
            if version == known { return nil }
            let rights = try SourceRights(query) { (expressions) throws(LeibrixError) in
                try source.checkCollations(of: expressions, present: verified)
            }
            var found = Findings(
                version: version, session: try SourceSession(query), rights: rights, verified: verified)
            for name in objects.relations.keys { found.readings[name] = try rights.reading(name, objects, query) }
            return found
        }
    }

    /// One statement that fails does not keep the others from running.
    private func revoke(by rules: SourceRules, isQuiet: Bool) async throws(LeibrixError) {
        let revocations: [RightsLedger.Revocation] = ledger.revocations(rules, server.localRights)
        var failure: LeibrixError?
        for revocation in revocations {
            for sql in revocation.statements {
                do throws(LeibrixError) {
                    _ = try await run(sql)
                    Log.warning("up.revoked", .text("statement", sql), .text("reason", revocation.reason))
                    if !isQuiet { say("  \(sql): \(revocation.reason)") }
                } catch { failure = failure ?? error }
            }
        }
        if let failure { throw failure }
        guard !revocations.isEmpty, !isQuiet else { return }
        say("To grant what the source allows now, review and run \(directory)/access.sql")
    }

    private func grant(_ readings: [DatasetName: SourceRights.Reading], _ objects: ImportedObjects)
        async throws(LeibrixError)
    {
        guard isLoginRestricted else { return }
        let user: String = sqlIdentifier(ledger.login)
        var (granted, revoked): ([DatasetName], [DatasetName]) = ([], [])
        for (name, reading) in readings {
            withheld[name.description] = nil
            if reading == .whole {
                granted.append(name)
            } else if reading != .missing || decided == nil, reading != .filtered || !server.isFilteredHere(name) {
                revoked.append(name)
                withheld[name.description] = reading.obstacle
            }
        }
        for (names, verb, word) in [(revoked, "REVOKE", "FROM"), (granted, "GRANT", "TO")] {
            for group in Dictionary(grouping: names, by: { objects.relations[$0] }).values {
                _ = try await run("\(verb) SELECT ON \(group.map(\.sql).joined(separator: ", ")) \(word) \(user)")
            }
        }
    }

    /// A right that the URI's user has at the source, other than to read a relation.
    private struct OtherGrant: Hashable {
        /// What stands between GRANT and TO.
        let right: String
        /// When PUBLIC loses a right that the user keeps, the user needs a grant of its own.
        let isPublic: Bool
        /// A function that is imported anew has no grants, and another id.
        var function: TableID?
    }

    /// With whether the user has each here.
    private func otherGrants(_ rights: SourceRights, _ objects: ImportedObjects) -> [OtherGrant: Bool] {
        guard isLoginRestricted else { return [:] }
        let local: TableCatalog = server.home.tables.catalog
        var grants: [OtherGrant: Bool] = [:]
        func add(
            _ privilege: TablePrivilege, on object: String, atSource: [String], here: [PrivilegeGrant]?,
            function: TableID? = nil
        ) {
            let grant = OtherGrant(
                right: "\(privilege.rawValue.uppercased()) ON \(object)",
                isPublic: atSource.contains(PrivilegeGrant.everybody), function: function)
            grants[grant] = here?.allows(privilege, to: [ledger.login]) ?? true
        }
        let schemas: Set<String> = Set(objects.relations.keys.map(\.schema) + objects.functions.keys.map(\.schema))
        for name in schemas.intersection(rights.usableSchemas) {
            let here: [PrivilegeGrant]? = local.schema(name)?.shownPrivileges
            add(.usage, on: "SCHEMA \(sqlIdentifier(name))", atSource: rights.schemas[name] ?? [], here: here)
        }
        if rights.mayCreate {
            let here: [PrivilegeGrant]? = local.schema(TableCatalog.publicSchema)?.shownPrivileges
            add(.create, on: "SCHEMA public", atSource: rights.creators, here: here)
            let tenant: TenantRecord? = server.parts.principals.tenant(DropInServer.tenant)
            add(.create, on: "DATABASE leibrix", atSource: rights.creators, here: tenant?.firstDatabasePrivileges)
        }
        for function in local.functions where function.mirror?.catalog == server.catalog {
            let name = DatasetName(schema: function.schema, name: function.name)
            guard rights.mayCall(name) else { continue }
            let types: String = function.arguments.map(\.type).joined(separator: ", ")
            add(
                .execute, on: "FUNCTION \(name.sql)(\(types))", atSource: rights.callers(of: name),
                here: function.grants, function: function.id)
        }
        return grants
    }

    private func noteSuccess() {
        let patienceMS: Int64 = max(Self.periodsUntilWarning * periodMS, Self.warningMSMin)
        let check = RightsCheck(atNanos: Clock.system.monotonicNanos(), patienceMS: patienceMS)
        server.home.sql.rightsCheck.withLock { $0 = check }
    }

    private func loadLedger() async throws(LeibrixError) {
        guard storedLedger == nil else { return }
        let text: String? = try await server.pool.run {
            [store = server.parts.principals.store] () throws(LeibrixError) in
            UpRecord.rights.text(in: try store.load())
        }
        // A check may have begun meanwhile.
        guard let text, storedLedger == nil, ledger == RightsLedger() else { return }
        guard let json = try? JSON.parse(text), let stored = RightsLedger(json: json) else {
            throw LeibrixError(
                .configuration, "the record of the source's rights is damaged, or of a newer release",
                hint: "Run that release, or restore a backup.")
        }
        (ledger, storedLedger) = (stored, stored)
    }

    /// The revocations are done by now, and the next check tries again.
    private func saveLedger() async {
        let saved: RightsLedger = ledger
        guard saved != storedLedger, !saved.sourceUser.isEmpty else { return }
        do throws(LeibrixError) {
            try await server.pool.run { [store = server.parts.principals.store] () throws(LeibrixError) in
                try UpRecord.rights.write(saved.json.text(), to: store)
            }
            storedLedger = saved
        } catch { Log.warning("up.rights_unsaved", .text("error", error.message)) }
    }
}
