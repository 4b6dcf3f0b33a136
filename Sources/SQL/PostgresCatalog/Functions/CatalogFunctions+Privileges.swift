// has_…_privilege and pg_has_role. Relations, functions, schemas and databases have privileges of their own.
// Without a user they are asked for the session's, whom the rewriter puts in front.
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit

extension CatalogFunctions {
    private static let granted: Set<String> = ["SELECT", "USAGE", "CONNECT", "TEMPORARY", "TEMP", "EXECUTE", "MEMBER"]
    private static let refused: Set<String> = [
        "INSERT", "UPDATE", "DELETE", "TRUNCATE", "REFERENCES", "TRIGGER", "CREATE", "SET", "ALTER SYSTEM",
    ]
    /// Kinds of objects, and how many arguments name one.
    private static let kinds = [
        ("table", 1), ("schema", 1), ("database", 1), ("sequence", 1), ("function", 1), ("language", 1), ("tablespace", 1), ("server", 1),
        ("foreign_data_wrapper", 1), ("type", 1), ("parameter", 1), ("any_column", 1), ("column", 2),
    ]

    var privileges: [ScalarFunction] {
        Self.kinds.flatMap { kind, names in Self.forms(names).map { privilege("has_\(kind)_privilege", $0) } }
            + Self.forms(1).map { privilege("pg_has_role", $0) } + [firstAccessList, grants]
            + [DataType.bigInt, .varchar].map(rowSecurityActive)
    }

    private func rowSecurityActive(_ relationType: DataType) -> ScalarFunction {
        strict("row_security_active", [.varchar, relationType], .boolean) { (model, values) throws(LeibrixError) in
            let relation =
                if case .string(let name) = values[1] { try model.requiredRelation(name) as DescribedRelation? } else {
                    model.relation(oid: values[1].number)
                }
            guard let relation, let role = try Self.role(values[0], model) else { return false }
            let rights = RelationRights(owner: relation.owner, security: relation.rules.security)
            return .boolean(rights.decide(.select, for: role.requester).filtersRows)
        }
    }

    /// The letters of everybody and of the owner on a new object, by its kind.
    private static let firstLetters: [String: (everybody: String, owner: String)] = [
        "r": ("", "arwdDxt"), "s": ("", "rwU"), "f": ("X", "X"), "n": ("", "UC"), "T": ("U", "U"), "l": ("U", "U"), "F": ("", "U"), "S": ("", "U"),
        "d": ("Tc", "CTc"), "t": ("", "C"), "L": ("", "rw"), "p": ("", "sA"), "c": ("", ""),
    ]

    /// pg_dump writes GRANT and REVOKE for what differs from it.
    private var firstAccessList: ScalarFunction {
        strict("acldefault", [.varchar, .bigInt], .list(.alias("aclitem", .varchar))) { (model, values) throws(LeibrixError) in
            guard let letters = Self.firstLetters[values[0].text] else {
                throw LeibrixError(.invalidValue, "unrecognized object type abbreviation: \(values[0].text)", hint: "r is a relation, f a function, n a schema.")
            }
            let owner = SQLName.quoted(model.roleName(values[1].number))
            return .list([("", letters.everybody), (owner, letters.owner)].filter { !$1.isEmpty }.map { .string("\($0)=\($1)/\(owner)") })
        }
    }

    private static let words = Dictionary(
        uniqueKeysWithValues: TablePrivilege.allCases.map { ($0.letter, $0.rawValue.uppercased()) } + [
            ("T", "TEMPORARY"), ("c", "CONNECT"), ("s", "SET"), ("A", "ALTER SYSTEM"),
        ])

    /// The rows of aclexplode.
    private var grants: ScalarFunction {
        let fields: [DataType.Field] = [
            .init("grantor", SystemType.oid), .init("grantee", SystemType.oid), .init("privilege_type", .varchar), .init("is_grantable", .boolean),
        ]
        return strict("lbx_grants", [.list(.varchar)], .list(.structure(fields))) { (model, values) throws(LeibrixError) in
            guard case .list(let items) = values[0] else { return .null }
            func role(_ name: Substring) -> Value { model.oid(model.roles.first { SQLName.quoted($0.name) == name }?.oid ?? 0) }
            var rows: [[Value]] = []
            for item in items {
                guard let (_, grantee, letters, grantor) = item.text.wholeMatch(of: /((?:"[^"]*"|[^="])*)=([arwdDxtXUCTcsA*]*)\/(.+)/)?.output else {
                    throw LeibrixError(.invalidValue, "invalid access privilege: \"\(item.text)\"", hint: "Write grantee=letters/grantor.")
                }
                for letter in letters where letter != "*" {
                    rows.append([role(grantor), role(grantee), .optional(Self.words[String(letter)]), .boolean(letters.contains("\(letter)*"))])
                }
            }
            return .list(rows.map { row in .structure(zip(fields, row).map { .init($0.name, $1) }) })
        }
    }

    /// Objects by number or name, with and without a user in front, who again has a number or a name.
    private static func forms(_ names: Int) -> [[DataType]] {
        let single: [[DataType]] = [[.varchar], [.bigInt]]
        let double: [[DataType]] = [[.varchar, .varchar], [.varchar, .bigInt], [.bigInt, .varchar], [.bigInt, .bigInt]]
        var forms: [[DataType]] = []
        for object in names == 1 ? single : double {
            let tail = object + [DataType.varchar]
            forms += [tail, [.varchar] + tail, [.bigInt] + tail]
        }
        return forms
    }

    private func privilege(_ name: String, _ parameters: [DataType]) -> ScalarFunction {
        let kind = String(name.dropFirst("has_".count).dropLast("_privilege".count))
        let objects = name == "has_column_privilege" ? 2 : 1
        let hasUser = parameters.count == objects + 2
        return strict(name, parameters, .boolean) { (model, values) throws(LeibrixError) in
            let role = hasUser ? try Self.role(values[0], model) : nil
            let object = values[hasUser ? 1 : 0]
            // Any of several privileges, each perhaps with the right to pass it on.
            for item in values[values.count - 1].text.uppercased().split(separator: ",") {
                var word = String(item).trimmed
                let mayGrant = word.hasSuffix(" WITH GRANT OPTION")
                if mayGrant { word = String(word.dropLast(" WITH GRANT OPTION".count)).trimmed }
                guard Self.granted.contains(word) || Self.refused.contains(word) else {
                    throw LeibrixError(.invalidOption, "unrecognized privilege type: \"\(word)\"", hint: "SELECT, USAGE, CONNECT ..")
                }
                if let role, name == "pg_has_role" {
                    if let other = try Self.role(object, model), role.isSuperuser || role.roles.contains(other.name) { return true }
                } else if let role, kind.hasSuffix("column"), word == "SELECT", !mayGrant,
                    try Self.readsColumn(objects == 2 ? values[2] : .null, of: object, role, model)
                {
                    return true
                } else if let role, let answer = try Self.allows(kind, object, word, mayGrant, role, model) {
                    if answer { return true }
                } else if Self.granted.contains(word), !mayGrant {
                    return true
                }
            }
            return false
        }
    }

    private static func readsColumn(_ column: Value, of object: Value, _ role: DescribedRole, _ model: PostgresModel)
        throws(LeibrixError) -> Bool
    {
        let relation =
            if case .string(let name) = object { try model.requiredRelation(name) as DescribedRelation? } else {
                model.relation(oid: object.number)
            }
        return relation.map { model.allowsReading(column: column, of: $0, to: role) } ?? false
    }

    /// nil is everybody.
    private static func role(_ value: Value, _ model: PostgresModel) throws(LeibrixError) -> DescribedRole? {
        if case .string(let name) = value {
            if name == "public" { return DescribedRole(oid: 0, name: name, isSuperuser: false, roles: []) }
            if let role = model.role(named: name) { return role }
            // psql's \l+ and \db+ ask about it. It has no members.
            if name == "pg_read_all_stats" { return DescribedRole(oid: 0, name: name, isSuperuser: false, roles: []) }
            throw LeibrixError(.undefinedObject, "role \"\(name)\" does not exist", hint: "SHOW USERS lists them.")
        }
        return model.roles.first { $0.oid == value.number }
    }

    /// Of objects that have privileges of their own; nil for the others.
    private static func allows(
        _ kind: String, _ object: Value, _ word: String, _ mayGrant: Bool, _ role: DescribedRole, _ model: PostgresModel
    ) throws(LeibrixError) -> Bool? {
        switch kind {
        case "table", "sequence", "column", "any_column":
            if case .string(let name) = object {
                return model.allows(word, mayGrant: mayGrant, on: try model.requiredRelation(name), to: role)
            }
            return model.relation(oid: object.number).map { model.allows(word, mayGrant: mayGrant, on: $0, to: role) } ?? false
        case "schema":
            if case .string(let name) = object {
                guard model.schemas.contains(where: { $0.name == name }) else {
                    throw LeibrixError(.undefinedSchema, "schema \"\(name)\" does not exist", hint: "SHOW SCHEMAS lists what there is.")
                }
                return model.allows(word, mayGrant: mayGrant, onSchema: name, to: role)
            }
            return model.schemas.first { $0.oid == object.number }.map { model.allows(word, mayGrant: mayGrant, onSchema: $0.name, to: role) } ?? false
        case "database" where word == "CREATE":
            let named = model.databases.first {
                object == .string($0.name) || object == model.oid(model.databaseOID($0.name))
            }
            // Any other name is an alias of the session's database.
            return model.allowsCreating(
                mayGrant: mayGrant, inDatabase: named?.name ?? model.snapshot.database, to: role)
        case "function":
            let oid = if case .string(let name) = object { model.function(named: name)?.oid } else { object.number }
            guard let function = model.snapshot.functions.first(where: { $0.id.rawValue == oid }), let grants = function.privileges else { fallthrough }
            let roles = role.roles.union([role.name])
            return role.isSuperuser || roles.contains(function.owner) || (mayGrant ? grants.allowsGranting(.execute, by: roles) : grants.allows(.execute, to: roles))
        default: return role.isSuperuser ? true : nil
        }
    }
}
