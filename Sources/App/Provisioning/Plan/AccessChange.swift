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

    static func all(from old: [DefinitionKey: Definition], to new: [DefinitionKey: Definition], _ changes: [Change])
        -> [AccessChange]
    {
        let (before, after) = (Rights(old), Rights(new))
        let everybody: String = PrivilegeGrant.everybody
        let roles: [String] = Set((old.keys + Array(new.keys)).filter { $0.family == .role }.map(\.name)).sorted()
        let causes: [Cause] = changes.compactMap { Cause($0) }
        var all: [AccessChange] = []
        var common: Set<AccessChange> = []
        for role in [everybody] + roles.filter({ $0 != everybody }) {
            let (had, has) = (before.of(role), after.of(role))
            var own: [(Direction, String)] = has.beyond(had).map { (.gains, $0) } + had.beyond(has).map { (.loses, $0) }
            let memberships: Set<String> = before.roles(of: role).union(after.roles(of: role))
            for cause in causes where had.reaches(cause.object) && has.reaches(cause.object) {
                if cause.roles?.isDisjoint(with: memberships) != true { own.append((.differs, cause.text)) }
            }
            for (policy, roles) in after.policies where old[policy.key] != nil {
                let applies: [Bool] = [before, after].map { !$0.roles(of: role).isDisjoint(with: roles) }
                guard applies[0] != applies[1], let relation = policy.parent, had.reaches(relation),
                    has.reaches(relation)
                else { continue }
                own.append((.differs, "\(policy.title) \(applies[1] ? "now applies" : "no longer applies")"))
            }
            for (direction, what) in own
            where !common.contains(AccessChange(role: "PUBLIC", direction: direction, what: what)) {
                all.append(AccessChange(role: role == everybody ? "PUBLIC" : role, direction: direction, what: what))
            }
            if role == everybody { common = Set(all) }
        }
        return all
    }

    /// A change by which an object shows other rows or columns to the same readers.
    private struct Cause {
        let object: DefinitionKey
        /// nil for all readers.
        var roles: Set<String>?
        let text: String

        init?(_ change: Change) {
            if change.key.family == .policy, let parent = (change.new ?? change.old)?.parent {
                let verb: String = change.new == nil ? "is dropped" : change.old == nil ? "is created" : "changes"
                (object, text) = (parent, "\(change.title) \(verb)")
                roles = Set([change.old, change.new].flatMap { $0?.policyRoles ?? [] })
                return
            }
            guard let old = change.old, let new = change.new, [.table, .function].contains(change.key.family) else {
                return nil
            }
            object = change.key
            if (old.isRowSecurityEnabled == true) != (new.isRowSecurityEnabled == true) {
                text =
                    "the row security of \(change.title) is turned \(new.isRowSecurityEnabled == true ? "on" : "off")"
            } else if change.revision.replaces || change.removes || old.owner != new.owner {
                text = "\(change.title) is redefined"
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

        func beyond(_ other: Held) -> [String] {
            guard !other.isAdministrator else { return [] }
            guard !isAdministrator else { return ["everything, as an administrator"] }
            let texts = Set(other.rights.map(\.text))
            return rights.subtracting(other.rights).filter { $0.whole.map(texts.contains) != true }.map(\.text).sorted()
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
                    guard let object = right.object, [.table, .function].contains(object.family) else { return true }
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
    fileprivate var policyRoles: Set<String> {
        let named: [String] = policy?.roles.map(\.name) ?? []
        return Set(named.isEmpty ? [PrivilegeGrant.everybody] : named)
    }
}
