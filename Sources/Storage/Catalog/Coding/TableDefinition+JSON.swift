// Definitions of tables, views, sequences and schemas as JSON, for logs and checkpoints. What `coded` writes, `init(coded:)`
// reads; nil for anything else. Members that are missing are nil, false or empty, so that older logs can be read.
package import Base
internal import Columnar

extension JSON {
    fileprivate func id(_ name: String) -> TableID? { self[name]?.integer.flatMap { UInt32(exactly: $0) }.map { TableID($0) } }
    fileprivate func attribute(_ name: String) -> Int16? { self[name]?.integer.flatMap { Int16(exactly: $0) } }
    fileprivate func attributes(_ name: String) -> [Int16]? {
        self[name]?.array.map { $0.compactMap { $0.integer.flatMap { Int16(exactly: $0) } } }
    }
    fileprivate func flag(_ name: String) -> Bool { self[name]?.bool ?? false }

    /// Every item, or nil when one does not decode; nothing at all is an empty list.
    fileprivate func list<T>(_ name: String, _ decode: (JSON) -> T?) -> [T]? {
        guard let items = self[name]?.array else { return [] }
        let decoded = items.compactMap(decode)
        return decoded.count == items.count ? decoded : nil
    }
}

extension TableID {
    fileprivate var coded: JSON { .integer(Int64(rawValue)) }
}

extension [Int16] {
    fileprivate var coded: JSON { .array(map { .integer(Int64($0)) }) }
}

extension TableDefinition {
    package var coded: JSON {
        [
            "id": id.coded, "schema": .string(schema), "name": .string(name), "columns": .array(columns.map(\.coded)),
            "nextAttribute": .integer(Int64(nextAttributeNumber)), "keys": .array(keys.map(\.coded)),
            "mirror": mirror?.coded ?? .null, "retention": retention?.coded ?? .null,
            "checks": .array(checks.map(\.coded)), "foreignKeys": .array(foreignKeys.map(\.coded)),
            "indexes": .array(indexes.map(\.coded)), "owner": .string(owner), "privileges": .array(privileges.map(\.coded)),
            "comment": .optional(comment), "temporary": .bool(isTemporary), "derived": .array(derived.map(\.coded)),
            "constraintComments": .array(constraintComments.sorted { $0.key.rawValue < $1.key.rawValue }.map { ["id": $0.key.coded, "text": .string($0.value)] }),
            "triggers": .array(triggers.map(\.coded)), "partitioning": partitioning?.coded ?? .null, "ignoresForeignKeys": .bool(ignoresForeignKeys),
            "rowSecurity": rowSecurity.coded,
        ]
    }

    package init?(coded json: JSON) {
        guard let id = json.id("id"), let schema = json["schema"]?.string, let name = json["name"]?.string,
            let columns = json.list("columns", { TableColumn(coded: $0) }), let keys = json.list("keys", { KeyConstraint(coded: $0) }),
            let checks = json.list("checks", { CheckConstraint(coded: $0) }),
            let foreignKeys = json.list("foreignKeys", { ForeignKey(coded: $0) }),
            let indexes = json.list("indexes", { IndexDefinition(coded: $0) }), let owner = json["owner"]?.string,
            let privileges = json.list("privileges", { PrivilegeGrant(coded: $0) }), let derived = json.list("derived", { DerivedColumn(coded: $0) }),
            let triggers = json.list("triggers", { TriggerDefinition(coded: $0) })
        else { return nil }
        self.init(
            id: id, schema: schema, name: name, columns: columns, nextAttributeNumber: json.attribute("nextAttribute"), keys: keys,
            checks: checks, foreignKeys: foreignKeys, indexes: indexes, owner: owner, privileges: privileges,
            comment: json["comment"]?.string, isTemporary: json.flag("temporary"))
        guard let rowSecurity = RowSecurity(coded: json["rowSecurity"]) else { return nil }
        self.rowSecurity = rowSecurity
        self.derived = derived
        mirror = json["mirror"].flatMap { MirrorOrigin(coded: $0) }
        retention = json["retention"].flatMap { TableRetention(coded: $0) }
        self.triggers = triggers
        ignoresForeignKeys = json.flag("ignoresForeignKeys")
        partitioning = json["partitioning"].flatMap { Partitioning(coded: $0) }
        for comment in json["constraintComments"]?.array ?? [] {
            if let id = comment.id("id") { constraintComments[id] = comment["text"]?.string }
        }
    }
}

extension TriggerDefinition {
    fileprivate var coded: JSON {
        [
            "name": .string(name), "timing": .string(timing), "events": .array(events.map { .string($0) }), "columns": columns.coded,
            "row": .bool(isOfRows), "when": .optional(condition), "function": function.coded, "arguments": .array(arguments.map { .string($0) }),
            "enabled": .bool(isEnabled), "old": .optional(transitions["old"]), "new": .optional(transitions["new"]), "comment": .optional(comment),
        ]
    }

    fileprivate init?(coded json: JSON) {
        guard let name = json["name"]?.string, let timing = json["timing"]?.string, let events = json.list("events", { $0.string }),
            let function = json.id("function"), let arguments = json.list("arguments", { $0.string })
        else { return nil }
        self.init(
            name: name, timing: timing, events: events, columns: (json["columns"]?.array ?? []).compactMap { $0.integer.map { Int16(truncatingIfNeeded: $0) } },
            isOfRows: json.flag("row"), condition: json["when"]?.string, function: function, arguments: arguments)
        (isEnabled, comment) = (json.flag("enabled"), json["comment"]?.string)
        for side in ["old", "new"] { transitions[side] = json[side]?.string }
    }
}

extension DerivedColumn {
    fileprivate var coded: JSON { ["id": id.coded, "sql": .string(sql), "type": type.coded] }

    fileprivate init?(coded json: JSON) {
        guard let id = json.id("id"), let sql = json["sql"]?.string, let type = json["type"].flatMap({ DataType(coded: $0) }) else { return nil }
        self.init(id: id, sql: sql, type: type)
    }
}

extension TableColumn {
    fileprivate var coded: JSON {
        [
            "attribute": .integer(Int64(attributeNumber)), "name": .string(name), "type": type.coded,
            "modifier": modifier?.coded ?? .null, "notNull": .bool(isNotNull), "default": .optional(defaultSQL),
            "generated": .optional(generatedSQL), "identity": identity?.coded ?? .null, "comment": .optional(comment),
            "userType": userType?.coded ?? .null, "elementType": elementType?.coded ?? .null, "collation": .optional(collation),
        ]
    }

    fileprivate init?(coded json: JSON) {
        guard let attribute = json.attribute("attribute"), let name = json["name"]?.string,
            let type = json["type"].flatMap({ DataType(coded: $0) })
        else { return nil }
        self.init(
            attributeNumber: attribute, name: name, type: type, modifier: json["modifier"].flatMap { TypeModifier(coded: $0) },
            isNotNull: json.flag("notNull"), defaultSQL: json["default"]?.string, generatedSQL: json["generated"]?.string,
            identity: json["identity"].flatMap { ColumnIdentity(coded: $0) }, comment: json["comment"]?.string)
        (userType, elementType) = (json.id("userType"), json.id("elementType"))
        collation = json["collation"]?.string
    }
}

extension TypeModifier {
    fileprivate var coded: JSON {
        switch self {
        case .length(let count): ["length": .integer(Int64(count))]
        case .fixedLength(let count): ["fixedLength": .integer(Int64(count))]
        case .precision(let digits): ["precision": .integer(Int64(digits))]
        case .fields(let fields): ["fields": .integer(Int64(fields.modifier))]
        case .digits(let precision, let scale): ["digits": .integer(Int64(precision)), "scale": .integer(Int64(scale))]
        }
    }

    fileprivate init?(coded json: JSON) {
        guard let member = json.members?.first, let number = member.value.integer else { return nil }
        switch member.name {
        case "length": self = .length(Int(number))
        case "fixedLength": self = .fixedLength(Int(number))
        case "precision": self = .precision(Int(number))
        case "fields": self = .fields(IntervalFields(modifier: Int32(truncatingIfNeeded: number)))
        case "digits": self = .digits(precision: Int(number), scale: Int(json["scale"]?.integer ?? 0))
        default: return nil
        }
    }
}

extension ColumnIdentity {
    fileprivate var coded: JSON { ["kind": .string(kind.rawValue), "sequence": sequence.coded] }

    fileprivate init?(coded json: JSON) {
        guard let kind = json["kind"]?.string.flatMap({ Kind(rawValue: $0) }), let sequence = json.id("sequence") else { return nil }
        self.init(kind, sequence: sequence)
    }
}

// MARK: Constraints and indexes

extension KeyConstraint {
    fileprivate var coded: JSON {
        [
            "id": id.coded, "name": .string(name), "kind": .string(kind.rawValue), "columns": columns.coded, "index": index.coded,
            "nullsNotDistinct": .bool(nullsNotDistinct), "deferrable": .bool(isDeferrable), "deferred": .bool(isDeferred),
        ]
    }

    fileprivate init?(coded json: JSON) {
        guard let id = json.id("id"), let name = json["name"]?.string, let kind = json["kind"]?.string.flatMap({ Kind(rawValue: $0) }),
            let columns = json.attributes("columns"), let index = json.id("index")
        else { return nil }
        self.init(id: id, name: name, kind: kind, columns: columns, index: index, nullsNotDistinct: json.flag("nullsNotDistinct"))
        isDeferrable = json.flag("deferrable")
        isDeferred = json.flag("deferred")
    }
}

extension CheckConstraint {
    fileprivate var coded: JSON {
        ["id": id.coded, "name": .string(name), "sql": .string(sql), "notValidated": .bool(!isValidated), "partition": partition?.coded ?? .null]
    }

    fileprivate init?(coded json: JSON) {
        guard let id = json.id("id"), let name = json["name"]?.string, let sql = json["sql"]?.string else { return nil }
        self.init(id: id, name: name, sql: sql)
        partition = json.id("partition")
        isValidated = !json.flag("notValidated")
    }
}

extension ForeignKey {
    fileprivate var coded: JSON {
        [
            "id": id.coded, "name": .string(name), "columns": columns.coded, "references": referencedTable.coded,
            "referencedColumns": referencedColumns.coded, "onDelete": .string(onDelete.rawValue), "onUpdate": .string(onUpdate.rawValue),
            "deferrable": .bool(isDeferrable), "deferred": .bool(isDeferred), "notValidated": .bool(!isValidated), "matchFull": .bool(isMatchFull),
            "setColumns": setColumns.coded,
        ]
    }

    fileprivate init?(coded json: JSON) {
        guard let id = json.id("id"), let name = json["name"]?.string, let columns = json.attributes("columns"),
            let table = json.id("references"), let referenced = json.attributes("referencedColumns"),
            let onDelete = json["onDelete"]?.string.flatMap({ Action(rawValue: $0) }),
            let onUpdate = json["onUpdate"]?.string.flatMap({ Action(rawValue: $0) })
        else { return nil }
        self.init(
            id: id, name: name, columns: columns, referencedTable: table, referencedColumns: referenced, onDelete: onDelete,
            onUpdate: onUpdate)
        isDeferrable = json.flag("deferrable")
        isDeferred = json.flag("deferred")
        isMatchFull = json.flag("matchFull")
        setColumns = json.attributes("setColumns") ?? []
        isValidated = !json.flag("notValidated")
    }
}

extension IndexDefinition {
    fileprivate var coded: JSON {
        [
            "id": id.coded, "name": .string(name), "keys": .array(keys.map(\.coded)), "unique": .bool(isUnique),
            "nullsNotDistinct": .bool(nullsNotDistinct), "method": .string(method), "condition": .optional(condition),
            "included": included.coded, "comment": .optional(comment),
        ]
    }

    fileprivate init?(coded json: JSON) {
        guard let id = json.id("id"), let name = json["name"]?.string, let keys = json.list("keys", { Key(coded: $0) }) else { return nil }
        self.init(
            id: id, name: name, keys: keys, isUnique: json.flag("unique"), nullsNotDistinct: json.flag("nullsNotDistinct"),
            method: json["method"]?.string ?? "btree", condition: json["condition"]?.string, included: json.attributes("included") ?? [],
            comment: json["comment"]?.string)
    }
}

extension IndexDefinition.Key {
    fileprivate var coded: JSON {
        let own: JSON.Member =
            switch part {
            case .column(let number): .init("column", .integer(Int64(number)))
            case .expression(let sql): .init("expression", .string(sql))
            }
        return .object([own, .init("descending", .bool(isDescending)), .init("nullsFirst", .bool(nullsFirst)), .init("class", .optional(operatorClass))])
    }

    fileprivate init?(coded json: JSON) {
        if let number = json.attribute("column") {
            self.init(.column(number), isDescending: json.flag("descending"), nullsFirst: json["nullsFirst"]?.bool)
        } else if let sql = json["expression"]?.string {
            self.init(.expression(sql), isDescending: json.flag("descending"), nullsFirst: json["nullsFirst"]?.bool)
        } else {
            return nil
        }
        operatorClass = json["class"]?.string
    }
}

extension PrivilegeGrant {
    package var coded: JSON {
        func names(_ privileges: Set<TablePrivilege>) -> JSON { .array(privileges.map(\.rawValue).sorted().map { .string($0) }) }
        return [
            "grantee": .string(grantee), "privileges": names(privileges), "grantable": names(grantable), "grantor": .string(grantor),
        ]
    }

    package init?(coded json: JSON) {
        func privileges(_ name: String) -> Set<TablePrivilege> {
            Set((json[name]?.array ?? []).compactMap { $0.string.flatMap { TablePrivilege(rawValue: $0) } })
        }
        guard let grantee = json["grantee"]?.string, let grantor = json["grantor"]?.string else { return nil }
        self.init(grantee: grantee, privileges: privileges("privileges"), grantable: privileges("grantable"), grantor: grantor)
    }
}

// MARK: Views, sequences, schemas

extension ViewDefinition {
    package var coded: JSON {
        [
            "id": id.coded, "schema": .string(schema), "name": .string(name), "sql": .string(sql),
            "definition": .string(definition), "columns": .array(columns.map(\.json)),
            "reads": .array(reads.map(\.coded)), "owner": .string(owner), "privileges": .array(privileges.map(\.coded)),
            "comment": .optional(comment), "materialized": .bool(isMaterialized), "partition": partition?.coded ?? .null,
            "checkOption": .optional(checkOption), "columnComments": JSON(texts: columnComments), "triggers": .array(triggers.map(\.coded)),
            "rowSecurity": rowSecurity.coded, "mirror": mirror?.coded ?? .null, "invoker": .bool(isInvoker),
            "barrier": .bool(isBarrier),
        ]
    }

    package init?(coded json: JSON) {
        guard let id = json.id("id"), let schema = json["schema"]?.string, let name = json["name"]?.string, let sql = json["sql"]?.string,
            let columns = json.list("columns", { ColumnDefinition(json: $0) }), let owner = json["owner"]?.string,
            let reads = json.list("reads", { $0.integer.flatMap { UInt32(exactly: $0) }.map { TableID($0) } }),
            let privileges = json.list("privileges", { PrivilegeGrant(coded: $0) })
        else { return nil }
        self.init(
            id: id, schema: schema, name: name, sql: sql, columns: columns, reads: reads, owner: owner, privileges: privileges,
            comment: json["comment"]?.string)
        definition = json["definition"]?.string ?? sql
        isMaterialized = json["materialized"]?.bool ?? false
        checkOption = json["checkOption"]?.string
        (isInvoker, isBarrier) = (json.flag("invoker"), json.flag("barrier"))
        mirror = json["mirror"].flatMap { MirrorOrigin(coded: $0) }
        columnComments = json["columnComments"]?.texts ?? [:]
        guard let triggers = json.list("triggers", { TriggerDefinition(coded: $0) }) else { return nil }
        self.triggers = triggers
        partition = json["partition"].flatMap { PartitionDefinition(coded: $0) }
        guard let rowSecurity = RowSecurity(coded: json["rowSecurity"]) else { return nil }
        self.rowSecurity = rowSecurity
    }
}

extension SequenceDefinition {
    package var coded: JSON {
        [
            "id": id.coded, "schema": .string(schema), "name": .string(name), "type": type.coded, "start": .integer(start),
            "increment": .integer(increment), "minimum": .integer(minimum), "maximum": .integer(maximum), "cycles": .bool(cycles),
            "cache": .integer(cache), "ownedByTable": ownedBy?.table.coded ?? .null,
            "ownedByAttribute": .optional(ownedBy.map { Int64($0.attributeNumber) }), "owner": .string(owner),
            "privileges": .array(privileges.map(\.coded)), "comment": .optional(comment),
        ]
    }

    package init?(coded json: JSON) {
        guard let id = json.id("id"), let schema = json["schema"]?.string, let name = json["name"]?.string,
            let type = json["type"].flatMap({ DataType(coded: $0) }), let start = json["start"]?.integer,
            let increment = json["increment"]?.integer, let minimum = json["minimum"]?.integer, let maximum = json["maximum"]?.integer,
            let owner = json["owner"]?.string, let privileges = json.list("privileges", { PrivilegeGrant(coded: $0) })
        else { return nil }
        var ownedBy: Ownership?
        if let table = json.id("ownedByTable"), let number = json.attribute("ownedByAttribute") {
            ownedBy = Ownership(table: table, attributeNumber: number)
        }
        self.init(
            id: id, schema: schema, name: name, type: type, start: start, increment: increment, minimum: minimum, maximum: maximum,
            cycles: json.flag("cycles"), cache: json["cache"]?.integer ?? 1, ownedBy: ownedBy, owner: owner, privileges: privileges,
            comment: json["comment"]?.string)
    }
}

extension SchemaDefinition {
    package var coded: JSON {
        [
            "id": id.coded, "name": .string(name), "owner": .string(owner), "privileges": .array(privileges.map(\.coded)),
            "comment": .optional(comment), "restricted": .bool(isRestricted),
            "hostViewSecurity": .object(hostViewSecurity.sorted { $0.key < $1.key }.map { JSON.Member($0, $1.coded) }),
            "defaults": .array(defaults.map(\.coded)), "databaseDefaults": .array(databaseDefaults.map(\.coded)),
        ]
    }

    package init?(coded json: JSON) {
        guard let id = json.id("id"), let name = json["name"]?.string, let owner = json["owner"]?.string,
            let privileges = json.list("privileges", { PrivilegeGrant(coded: $0) })
        else { return nil }
        self.init(id: id, name: name, owner: owner, privileges: privileges, comment: json["comment"]?.string)
        isRestricted = json.flag("restricted")
        for member in json["hostViewSecurity"]?.members ?? [] {
            guard let security = RowSecurity(coded: member.value) else { return nil }
            hostViewSecurity[member.name] = security
        }
        for stored in json["defaults"]?.array ?? [] {
            guard let entry = DefaultPrivileges(coded: stored) else { return nil }
            self[defaults: entry.kind, entry.creator] = entry.grants
        }
        for stored in json["databaseDefaults"]?.array ?? [] {
            guard let entry = DefaultPrivileges(coded: stored) else { return nil }
            databaseDefaults.append(entry)
        }
    }
}

extension DefaultPrivileges {
    fileprivate var coded: JSON {
        ["creator": .string(creator), "kind": .string(kind.rawValue), "grants": .array(grants.map(\.coded))]
    }

    fileprivate init?(coded json: JSON) {
        guard let creator = json["creator"]?.string, let kind = json["kind"]?.string.flatMap(Kind.init(rawValue:)),
            let grants = json.list("grants", { PrivilegeGrant(coded: $0) })
        else { return nil }
        self.init(creator: creator, kind: kind, grants: grants)
    }
}

extension FunctionDefinition {
    package var coded: JSON {
        [
            "id": id.coded, "schema": .string(schema), "name": .string(name), "returns": result.coded, "body": .string(body), "macro": .string(macro),
            "arguments": .array(parameters.map(\.coded)), "owner": .string(owner), "language": .string(language), "statements": .bool(runsStatements),
            "columns": .array(columns.map(\.coded)), "set": .bool(returnsSet), "strict": .bool(isStrict), "procedure": .bool(isProcedure),
            "definer": .bool(isDefiner), "namesake": .bool(isNamesake), "privileges": privileges.map { .array($0.map(\.coded)) } ?? .null,
            "volatility": .string(volatility), "comment": .optional(comment), "mirror": mirror?.coded ?? .null,
            "columnMark": .string(columnMark),
            "settings": .array(settings.sorted { $0.key < $1.key }.map { .array(([$0.key] + $0.value).map { .string($0) }) }),
        ]
    }

    package init?(coded json: JSON) {
        guard let id = json.id("id"), let schema = json["schema"]?.string, let name = json["name"]?.string, let body = json["body"]?.string,
            let macro = json["macro"]?.string, let owner = json["owner"]?.string, let parameters = json.list("arguments", { Parameter(coded: $0) }),
            let columns = json.list("columns", { Parameter(coded: $0) })
        else { return nil }
        self.init(id: id, schema: schema, name: name, body: body, owner: owner)
        (self.parameters, self.columns, self.macro) = (parameters, columns, macro)
        language = json["language"]?.string ?? "sql"
        runsStatements = json.flag("statements")
        returnsSet = json.flag("set")
        isStrict = json.flag("strict")
        isDefiner = json.flag("definer")
        isNamesake = json.flag("namesake")
        if json["privileges"]?.array != nil {
            guard let grants = json.list("privileges", { PrivilegeGrant(coded: $0) }) else { return nil }
            privileges = grants
        }
        isProcedure = json.flag("procedure")
        mirror = json["mirror"].flatMap { MirrorOrigin(coded: $0) }
        volatility = json["volatility"]?.string ?? volatility
        columnMark = json["columnMark"]?.string ?? ""
        comment = json["comment"]?.string
        for setting in (json["settings"]?.array ?? []).map({ $0.array?.compactMap(\.string) ?? [] }) where !setting.isEmpty {
            settings[setting[0]] = Array(setting.dropFirst())
        }
        if let result = json["returns"].flatMap({ Parameter(coded: $0) }) {
            self.result = result
        } else if let result = json["result"]?.string {
            takeEarlier(result: result)
        } else {
            return nil
        }
    }

    /// Earlier releases wrote SETOF into the result, kept what is OUT among the columns alone, and called every row a set.
    private mutating func takeEarlier(result written: String) {
        let isSetOf = written.lowercased().hasPrefix("setof ")
        result = Parameter(name: nil, type: isSetOf ? String(written.dropFirst(6)) : written)
        guard !isSetOf || result.type.lowercased() == "record" else { return }
        let words = body.lowercased().split(whereSeparator: \.isWhitespace)
        let givesRows = zip(words, words.dropFirst()).contains { $0.hasSuffix("return") && ($1.hasPrefix("next") || $1.hasPrefix("query")) }
        if language == "plpgsql", !givesRows { returnsSet = false }
        for var column in columns {
            column.mode = returnsSet ? .table : .output
            parameters.append(column)
        }
        if columns.count == 1, !returnsSet, result.type != "record" { columns = [] }
    }
}

extension FunctionDefinition.Parameter {
    fileprivate var coded: JSON {
        ["name": .optional(name), "type": .string(type), "engine": .string(engineType), "mode": .string(mode.rawValue), "default": .optional(defaultSQL)]
    }

    fileprivate init?(coded json: JSON) {
        guard let type = json["type"]?.string, let mode = Mode(rawValue: json["mode"]?.string ?? "i") else { return nil }
        self.init(name: json["name"]?.string, type: type, engineType: json["engine"]?.string)
        self.mode = mode
        defaultSQL = json["default"]?.string
    }
}

extension TypeDefinition {
    package var coded: JSON {
        [
            "id": id.coded, "schema": .string(schema), "name": .string(name), "labels": .array(labels.map { .string($0) }), "owner": .string(owner),
            "comment": .optional(comment), "domain": domain?.coded ?? .null, "fields": .array(fields.map(\.coded)), "namesake": .bool(isNamesake),
            "mirror": mirror?.coded ?? .null,
        ]
    }

    package init?(coded json: JSON) {
        guard let id = json.id("id"), let schema = json["schema"]?.string, let name = json["name"]?.string,
            let labels = json.list("labels", \.string), let owner = json["owner"]?.string
        else { return nil }
        let domain = json["domain"].flatMap { Domain(coded: $0) }
        self.init(id: id, schema: schema, name: name, labels: labels, domain: domain, owner: owner, comment: json["comment"]?.string)
        guard let fields = json.list("fields", { TableColumn(coded: $0) }) else { return nil }
        (self.fields, isNamesake) = (fields, json.flag("namesake"))
        mirror = json["mirror"].flatMap { MirrorOrigin(coded: $0) }
    }
}

extension TypeDefinition.Domain {
    fileprivate var coded: JSON {
        [
            "type": type.coded, "modifier": modifier?.coded ?? .null, "notNull": .bool(isNotNull), "default": .optional(defaultSQL),
            "checks": .array(checks.map(\.coded)), "base": base?.coded ?? .null, "bottom": bottom?.coded ?? .null,
        ]
    }

    fileprivate init?(coded json: JSON) {
        guard let type = json["type"].flatMap({ DataType(coded: $0) }), let checks = json.list("checks", { CheckConstraint(coded: $0) }) else { return nil }
        self.init(type: type, modifier: json["modifier"].flatMap { TypeModifier(coded: $0) })
        isNotNull = json.flag("notNull")
        (base, bottom) = (json.id("base"), json.id("bottom"))
        defaultSQL = json["default"]?.string
        self.checks = checks
    }
}

extension JSON {
    /// An object of texts.
    package init(texts: [String: String]) { self = .object(texts.sorted { $0.key < $1.key }.map { .init($0.key, .string($0.value)) }) }

    package var texts: [String: String] { Dictionary((members ?? []).compactMap { member in member.value.string.map { (member.name, $0) } }) { $1 } }
}
