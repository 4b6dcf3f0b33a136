internal import Catalog
internal import Definitions
internal import SQLSyntax

/// What a role can do after a plan and could not before, or the reverse, also through its memberships.
package struct AccessChange: Sendable, Hashable {
    package enum Direction: String, Sendable { case gains, loses, differs }

    package let role: String
    package let direction: Direction
    /// Such as "SELECT on dataset sales.orders".
    package let what: String
}

/// How a plan changes what roles can read.
struct AccessReport {
    private(set) var changes: [AccessChange] = []
    /// The objects of which somebody may see less afterwards, for another reason than a dataset's new rows.
    private(set) var narrowed: Set<DefinitionKey> = []
    /// As they are before the plan. Others have nobody who could see a difference.
    let readers: Readers

    init(from old: [DefinitionKey: Definition], to new: [DefinitionKey: Definition], _ planned: [Change]) {
        let (before, after) = (Rights(old), Rights(new))
        readers = Readers(old)
        let everybody: String = PrivilegeGrant.everybody
        let roles: [String] = Set((old.keys + Array(new.keys)).filter { $0.family == .role }.map(\.name)).sorted()
        let causes: [Cause] =
            planned.compactMap { Cause($0) } + Cause.ofOwners(old, before, after, readers)
            + Cause.ofCatalogs(planned, old)
        var common: Set<AccessChange> = []
        for role in [everybody] + roles.filter({ $0 != everybody }) {
            let (had, has) = (before.of(role), after.of(role))
            var own: [(AccessChange.Direction, String)] =
                has.beyond(had).map { (.gains, $0.text) } + had.beyond(has).map { (.loses, $0.text) }
            for right in had.beyond(has) {
                // LOGIN and the like concern all that the role has reached.
                narrowed.formUnion(right.object.map { [$0] } ?? (had.isAdministrator ? Set(old.keys) : had.objects))
            }
            let memberships: [Set<String>] = [before, after].map { $0.roles(of: role) }
            let personal: [Cause] =
                Cause.all(after.policies.filter { old[$0.0.key] != nil }, memberships)
                + Cause.ofSettings(of: DefinitionKey(.role, name: role), old, new)
            for cause in causes + personal {
                let reached: [DefinitionKey] = readers.of(cause.object).filter { had.reaches($0) && has.reaches($0) }
                for key in reached.sorted() {
                    // A view reads a table with its owner's rights, and what lies between may have other owners.
                    let isDirect: Bool = key == cause.object
                    let owners: [String] = isDirect ? [] : readers.withInputs([key]).compactMap { old[$0]?.owner }
                    let all = Set(memberships.joined() + owners.flatMap { before.roles(of: $0) })
                    guard cause.roles?.isDisjoint(with: all) != true else { continue }
                    own.append((.differs, cause.text + (isDirect ? "" : ", through \(old[key]?.title ?? key.sql)")))
                    if cause.mayNarrow || readers.isReadByPolicy(cause.object) { narrowed.insert(key) }
                }
            }
            changes += own.filter { !common.contains(AccessChange(role: "PUBLIC", direction: $0, what: $1)) }
                .map { AccessChange(role: role == everybody ? "PUBLIC" : role, direction: $0, what: $1) }
            if role == everybody { common = Set(changes) }
        }
    }

    /// A change by which an object shows other rows or columns to the same readers.
    private struct Cause {
        let object: DefinitionKey
        /// nil for all readers.
        var roles: Set<String>?
        let text: String
        /// False for a dataset's new rows, and for an owner's rights, whose losses are found with that role's.
        var mayNarrow: Bool = true

        private init(_ object: DefinitionKey, _ text: String) { (self.object, self.text) = (object, text) }

        /// The policies that apply to a role with only one of its two `memberships`, the old and the new.
        static func all(_ policies: [(Definition, Set<String>)], _ memberships: [Set<String>]) -> [Cause] {
            policies.compactMap { policy, roles in
                let applies: [Bool] = memberships.map { !$0.isDisjoint(with: roles) }
                guard applies[0] != applies[1], let relation = policy.parent else { return nil }
                return Cause(relation, "\(policy.title) \(applies[1] ? "now applies" : "no longer applies")")
            }
        }

        /// A view or function may read with its owner's rights, so its readers share what the owner gains.
        static func ofOwners(_ old: [DefinitionKey: Definition], _ before: Rights, _ after: Rights, _ readers: Readers)
            -> [Cause]
        {
            let lenders: [Definition] = old.values.filter { $0.kind == .view || $0.key.family == .function }
            var causes: [Cause] = []
            for case (let owner?, let objects) in Dictionary(grouping: lenders, by: \.owner) {
                let (had, has) = (before.of(owner), after.of(owner))
                let policies: [Cause] = all(after.policies, [before.roles(of: owner), after.roles(of: owner)])
                var opened = Set<DefinitionKey>(has.beyond(had).compactMap(\.object))
                opened.formUnion(policies.map(\.object))
                if has.isAdministrator, !had.isAdministrator { opened = Set(old.keys) }
                for object in objects {
                    let inputs: Set<DefinitionKey> = readers.withInputs([object.key]).subtracting([object.key])
                    guard !inputs.isDisjoint(with: opened) else { continue }
                    var cause = Cause(object.key, "the owner of \(object.title), \(owner), gets other rights")
                    cause.mayNarrow = false
                    causes.append(cause)
                }
            }
            return causes.sorted { $0.object < $1.object }
        }

        /// Another address or login gives a catalog's datasets and mirrors other rows at their next load.
        static func ofCatalogs(_ planned: [Change], _ old: [DefinitionKey: Definition]) -> [Cause] {
            let catalogs: [Change] = planned.filter { $0.key.family == .catalog && $0.revision.replaces }
            guard !catalogs.isEmpty else { return [] }
            var (dependencies, causes): (Dependencies, [Cause]) = (Dependencies(old), [])
            for copy in old.values where copy.kind == .dataset || copy.kind == .mirror {
                let used: Set<DefinitionKey> = dependencies.of(copy.key)
                guard let catalog = catalogs.first(where: { used.contains($0.key) }) else { continue }
                var cause = Cause(copy.key, "\(catalog.title), the source of \(copy.title), changes")
                cause.mayNarrow = false
                causes.append(cause)
            }
            return causes.sorted { $0.object < $1.object }
        }

        /// The policies, views and functions that read a setting of which this role gets another value.
        static func ofSettings(
            of role: DefinitionKey, _ old: [DefinitionKey: Definition], _ new: [DefinitionKey: Definition]
        ) -> [Cause] {
            guard let before = old[role]?.settings, let after = new[role]?.settings, before != after else { return [] }
            let names: [String] = Set(before.keys).union(after.keys).filter { before[$0] != after[$0] }.sorted()
            let queries: [Definition] = old.values.filter { [.policy, .view, .function].contains($0.kind) }
            return queries.sorted { $0.key < $1.key }.flatMap { object -> [Cause] in
                names.filter { object.mayRead(setting: $0) }.map { name -> Cause in
                    var cause = Cause(object.parent ?? object.key, "\(object.title) reads \(name), which changes")
                    if object.kind == .policy { cause.roles = object.policyRoles }
                    return cause
                }
            }
        }

        init?(_ change: Change) {
            if change.key.family == .policy, let parent = (change.new ?? change.old)?.parent {
                let verb: String = change.new == nil ? "is dropped" : change.old == nil ? "is created" : "changes"
                (object, text) = (parent, "\(change.title) \(verb)")
                roles = Set([change.old, change.new].flatMap { $0?.policyRoles ?? [] })
                return
            }
            guard let old = change.old, let new = change.new, change.key.isReadable else { return nil }
            object = change.key
            if (old.isRowSecurityEnabled == true) != (new.isRowSecurityEnabled == true) {
                text =
                    "the row security of \(change.title) is turned \(new.isRowSecurityEnabled == true ? "on" : "off")"
            } else if (old.isRowSecurityForced == true) != (new.isRowSecurityForced == true) {
                text = "the row security of \(change.title) changes for its owner"
            } else if change.revision.replaces || change.removes || old.owner != new.owner {
                (text, mayNarrow) = ("\(change.title) is redefined", change.revision.action != .reload)
            } else {
                return nil
            }
        }
    }
}

/// All that a configuration gives to roles.
private struct Rights {
    struct Right: Hashable {
        let object: DefinitionKey?
        let text: String
        /// For a column's, the right to all columns.
        var whole: String?
    }

    struct Held {
        var rights: Set<Right> = []
        var isAdministrator: Bool = false
        var objects: Set<DefinitionKey> = []

        func reaches(_ object: DefinitionKey) -> Bool { objects.contains(object) }

        func beyond(_ other: Held) -> [Right] {
            guard !other.isAdministrator else { return [] }
            guard !isAdministrator else { return [Right(object: nil, text: "everything, as an administrator")] }
            let texts = Set(other.rights.map(\.text))
            return rights.subtracting(other.rights).filter { $0.whole.map(texts.contains) != true }
                .sorted { $0.text < $1.text }
        }
    }

    private let objects: [DefinitionKey: Definition]
    private var byRole: [String: [Right]] = [:]
    private(set) var policies: [(Definition, Set<String>)] = []

    init(_ objects: [DefinitionKey: Definition]) {
        self.objects = objects
        for object in objects.values {
            if let owner = object.owner {
                byRole[owner, default: []].append(Right(object: object.key, text: "ownership of \(object.title)"))
            }
            if object.kind == .policy { policies.append((object, object.policyRoles)) }
            for grant in object.grants where grant.role == nil {
                let place: String =
                    object.kind == .role
                    ? "" : " on \(object.kind == .defaults ? "new objects by the " : "")\(object.title)"
                let column: String = grant.subject.map { " (\($0))" } ?? ""
                let text: String = (grant.isOption ? "the right to grant " : "") + grant.privilege + column + place
                let right = Right(object: object.key, text: text, whole: column.isEmpty ? nil : grant.privilege + place)
                byRole[grant.grantee, default: []].append(right)
            }
        }
        policies.sort { $0.0.key < $1.0.key }
    }

    /// With itself and PUBLIC.
    func roles(of role: String) -> Set<String> {
        var (found, open): (Set<String>, [String]) = ([role, PrivilegeGrant.everybody], [role])
        while let next = open.popLast() {
            open += (objects[DefinitionKey(.role, name: next)]?.grants ?? []).compactMap(\.role).filter {
                found.insert($0).inserted
            }
        }
        return found
    }

    func of(_ role: String) -> Held {
        let own: Definition? = objects[DefinitionKey(.role, name: role)]
        guard own != nil || role == PrivilegeGrant.everybody else { return Held() }
        guard own?.attributes.isAdmin != true, role != UserRecord.adminName else { return Held(isAdministrator: true) }
        let roles: Set<String> = roles(of: role)
        let all: [Right] = roles.flatMap { name in
            (byRole[name] ?? []).filter { right in
                name != PrivilegeGrant.everybody
                    || right.object.flatMap { objects[$0] }?.exceptions.isDisjoint(with: roles) != false
            }
        }
        // A grant in a schema counts once the role may use the schema.
        let usable = Set(
            all.filter { $0.object?.family == .schema && !$0.text.hasPrefix("CREATE") }.compactMap(\.object?.name))
        var held = Held(
            rights: Set(
                all.filter { right in
                    guard let object = right.object, object.isReadable else { return true }
                    return usable.contains(object.schema)
                }))
        held.objects = Set(held.rights.compactMap(\.object))
        for (word, isSet) in own?.attributes.flags ?? [] where isSet {
            held.rights.insert(Right(object: nil, text: word))
        }
        return held
    }
}

extension Definition {
    /// Whether it calls current_setting with that name, or with one that it computes. A body may be a quoted string.
    fileprivate func mayRead(setting: String) -> Bool {
        let text: String = statements.joined().lowercased().filter { !$0.isWhitespace && $0 != "\"" }
        return text.split(separator: "current_setting(").dropFirst().contains { call in
            let rest: Substring = call.drop { $0 == "'" }
            let name: Substring = rest.prefix { $0 != "'" }
            let next: Substring = rest.dropFirst(name.count).drop { $0 == "'" }
            let isConstant: Bool =
                call.first == "'" && [")", ",", "::text)", "::text,"].contains { next.hasPrefix($0) }
            return !isConstant || name == setting.lowercased()
        }
    }

    var policyRoles: Set<String> {
        let named: [String] = policy?.roles.map(\.name) ?? []
        return Set(named.isEmpty ? [PrivilegeGrant.everybody] : named)
    }
}
