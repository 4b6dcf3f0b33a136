// Records as JSON: readable in the store with its own tools, and open to new members. Absent members take their defaults.
package import Base
internal import Columnar

/// A record that the control store keeps.
package protocol ControlRecordCoding: Sendable {
    var json: JSON { get }
    /// nil for JSON that is not this record.
    init?(json: JSON)
}

extension ColumnDefinition: ControlRecordCoding {
    package var json: JSON {
        guard let declared else { return ["name": .string(name), "type": type.coded] }
        return ["name": .string(name), "type": type.coded, "oid": .integer(Int64(declared.oid)), "modifier": .integer(Int64(declared.modifier))]
    }

    package init?(json: JSON) {
        guard let name = json["name"]?.string, let type = json["type"].flatMap({ DataType(coded: $0) }) else { return nil }
        self.init(name, type)
        if let oid = json["oid"]?.integer, let modifier = json["modifier"]?.integer {
            declared = Declared(oid: UInt32(clamping: oid), modifier: Int32(clamping: modifier))
        }
    }
}

extension CatalogSpec: ControlRecordCoding {
    package var json: JSON {
        [
            "tenant": .string(tenant), "name": .string(name), "type": .string(type.rawValue), "options": Self.json(options),
            "secrets": Self.json(secrets),
        ]
    }

    package init?(json: JSON) {
        guard let tenant = json["tenant"]?.string, let name = json["name"]?.string,
            let type = json["type"]?.string.flatMap({ CatalogType(rawValue: $0) })
        else { return nil }
        self.init(
            tenant: tenant, name: name, type: type, options: Self.strings(json["options"]), secrets: Self.strings(json["secrets"]))
    }

    static func json(_ strings: [String: String]) -> JSON {
        .object(strings.sorted { $0.key < $1.key }.map { JSON.Member($0.key, .string($0.value)) })
    }

    static func strings(_ json: JSON?) -> [String: String] {
        var strings: [String: String] = [:]
        for member in json?.members ?? [] { strings[member.name] = member.value.string }
        return strings
    }
}

extension TenantRecord: ControlRecordCoding {
    private static var counts: [(String, WritableKeyPath<TenantRecord, Int64?>)] {
        [
            ("max_cpu_time_ms", \.maxCPUTimeMS),
            ("cpu_reserved", \.cpuReserved), ("dataset_memory_bytes", \.datasetMemoryBytes),
            ("memory_bytes", \.memoryBytes), ("cpu", \.cpu), ("concurrency", \.concurrency), ("queue", \.queue),
        ("statement_timeout_ms", \.statementTimeoutMS), ("max_scan_rows", \.maxScanRows),
        ("max_result_rows", \.maxResultRows), ("max_datasets", \.maxDatasets), ("max_epochs", \.maxEpochs),
        ("connections", \.connections),
        ]
    }

    package var json: JSON {
        let bounds = Self.counts.map { JSON.Member($0.0, .optional(self[keyPath: $0.1])) }
        let databases = databases.map { database in
            let members = [JSON.Member("name", .string(database.name)), JSON.Member("owner", .string(database.owner))]
            let ids = [
                JSON.Member("home", .optional(database.homeID)), JSON.Member("id", .optional(database.id)),
                JSON.Member("collation", .optional(database.collation)),
                JSON.Member(
                    "privileges", database.privileges.isEmpty ? .null : .array(database.privileges.map(\.coded))),
            ]
            return JSON.object(members + ids.filter { !$0.value.isNull })
        }
        var members = [JSON.Member("name", .string(name))] + bounds
        if let places {
            let lists = TenantPlaces.members.map { name, path in JSON.Member(name, .array(places[keyPath: path].map { .string($0) })) }
            let stored = lists.filter { !["credentials", "jdbc_drivers"].contains($0.name) || $0.value != .array([]) }
            members.append(JSON.Member("places", .object(stored)))
        }
        if let isolation { members.append(JSON.Member("isolation", .string(isolation.rawValue))) }
        if let onLimit { members.append(JSON.Member("on_limit", .string(onLimit.rawValue))) }
        if let dialect { members.append(JSON.Member("dialect", .string(dialect.rawValue))) }
        if let autoSuspendMS { members.append(JSON.Member("auto_suspend_ms", .integer(autoSuspendMS))) }
        if let resumeWaitMS { members.append(JSON.Member("resume_wait_ms", .integer(resumeWaitMS))) }
        if let latencyTargetMS { members.append(JSON.Member("latency_target_ms", .integer(latencyTargetMS))) }
        if let databaseAlias { members.append(JSON.Member("database_alias", databaseAlias.json)) }
        if let sourceCollations { members.append(JSON.Member("source_collations", .string(sourceCollations))) }
        if !firstDatabasePrivileges.isEmpty {
            members.append(JSON.Member("privileges", .array(firstDatabasePrivileges.map(\.coded))))
        }
        if !databases.isEmpty { members.append(JSON.Member("databases", .array(databases))) }
        return .object(members)
    }

    package init?(json: JSON) {
        guard let name = json["name"]?.string else { return nil }
        self.init(name: name)
        for (member, path) in Self.counts { self[keyPath: path] = json[member]?.integer }
        isolation = json["isolation"]?.string.flatMap { Isolation(rawValue: $0) }
        onLimit = json["on_limit"]?.string.flatMap { LimitAction(rawValue: $0) }
        dialect = json["dialect"]?.string.flatMap { DatasetDialect(rawValue: $0) }
        if let stored = json["places"] {
            var known = TenantPlaces()
            for (name, path) in TenantPlaces.members { known[keyPath: path] = (stored[name]?.array ?? []).compactMap(\.string) }
            places = known
        }
        (autoSuspendMS, resumeWaitMS) = (json["auto_suspend_ms"]?.integer, json["resume_wait_ms"]?.integer)
        latencyTargetMS = json["latency_target_ms"]?.integer
        databaseAlias = DatabaseAlias(json: json["database_alias"])
        sourceCollations = json["source_collations"]?.string
        firstDatabasePrivileges = (json["privileges"]?.array ?? []).compactMap { PrivilegeGrant(coded: $0) }
        databases = (json["databases"]?.array ?? []).compactMap { json in
            guard let name = json["name"]?.string else { return nil }
            var database = DatabaseRecord(name: name, owner: json["owner"]?.string ?? UserRecord.adminName)
            (database.homeID, database.id) = (json["home"]?.string, json["id"]?.string)
            database.collation = json["collation"]?.string
            database.privileges = (json["privileges"]?.array ?? []).compactMap { PrivilegeGrant(coded: $0) }
            return database
        }
    }
}

extension UserRecord: ControlRecordCoding {
    package var json: JSON {
        let verifier: JSON =
            password.map { password in
                [
                    "iterations": .integer(Int64(password.iterations)), "salt": Self.json(password.salt),
                    "stored_key": Self.json(password.storedKey), "server_key": Self.json(password.serverKey),
                ]
            } ?? .null
        let always: JSON = [
            "name": .string(name), "tenant": .string(tenant), "password": verifier, "administrator": .bool(isAdministrator),
            "member_of": .array(memberOf.sorted().map { .string($0) }), "may_log_in": .bool(mayLogIn),
            "may_create_databases": .bool(mayCreateDatabases), "may_set_claims": .bool(maySetClaims),
            "trusted_sql": .bool(hasTrustedSQL), "id": .optional(id),
            "settings": .object(settings.sorted { $0.key < $1.key }.map { JSON.Member($0.key, .string($0.value)) }),
        ]
        return limits == RoleLimits() ? always : .object((always.members ?? []) + [JSON.Member("limits", limits.json)])
    }

    package init?(json: JSON) {
        guard let name = json["name"]?.string, let tenant = json["tenant"]?.string else { return nil }
        self.init(name: name, tenant: tenant, isAdministrator: json["administrator"]?.bool ?? false)
        memberOf = Set((json["member_of"]?.array ?? []).compactMap(\.string))
        mayLogIn = json["may_log_in"]?.bool ?? true
        mayCreateDatabases = json["may_create_databases"]?.bool ?? false
        hasTrustedSQL = json["trusted_sql"]?.bool ?? false
        id = json["id"]?.string
        limits = RoleLimits(json: json["limits"] ?? .null)
        maySetClaims = json["may_set_claims"]?.bool ?? false
        for member in json["settings"]?.members ?? [] { settings[member.name] = member.value.string }
        guard let stored = json["password"], !stored.isNull else { return }
        guard let iterations = stored["iterations"]?.integer, let salt = Self.bytes(stored["salt"]),
            let storedKey = Self.bytes(stored["stored_key"]), let serverKey = Self.bytes(stored["server_key"])
        else { return nil }
        password = PasswordVerifier(iterations: Int(iterations), salt: salt, storedKey: storedKey, serverKey: serverKey)
    }

    private static func json(_ bytes: [UInt8]) -> JSON { .array(bytes.map { .integer(Int64($0)) }) }
    private static func bytes(_ json: JSON?) -> [UInt8]? {
        json?.array.map { $0.compactMap { $0.integer.flatMap { UInt8(exactly: $0) } } }
    }
}

extension DatasetRecord: ControlRecordCoding {
    package var json: JSON {
        let always: JSON = [
            "spec": spec.json, "columns": .array(columns.map(\.json)), "snapshot_id": .optional(snapshotID),
            "source_mark": .optional(sourceMark), "created_micros": .integer(createdMicros),
            "flipped_micros": .optional(flippedMicros),
        ]
        var members = always.members ?? []
        if !fileNotes.isEmpty { members.append(JSON.Member("file_notes", .array(fileNotes.map(\.json)))) }
        if origins != ColumnOrigins() { members.append(JSON.Member("origins", origins.json)) }
        if !sheets.byPath.isEmpty { members.append(JSON.Member("sheets", sheets.json)) }
        if let loadedOptions { members.append(JSON.Member("loaded_options", .string(loadedOptions))) }
        if !filterColumns.isEmpty { members.append(JSON.Member("filter_columns", .array(filterColumns.map(\.json)))) }
        if let changedMicros { members.append(JSON.Member("changed_micros", .integer(changedMicros))) }
        if !passedChecks.isEmpty { members.append(JSON.Member("passed_checks", JSON(names: passedChecks))) }
        return .object(members)
    }

    package init?(json: JSON) {
        guard let spec = json["spec"].flatMap({ DatasetSpec(json: $0) }), let created = json["created_micros"]?.integer,
            let columns = json["columns"]?.array
        else { return nil }
        let definitions = columns.compactMap { ColumnDefinition(json: $0) }
        guard definitions.count == columns.count else { return nil }
        self.init(
            spec: spec, columns: definitions, snapshotID: json["snapshot_id"]?.string,
            sourceMark: json["source_mark"]?.string, createdMicros: created, flippedMicros: json["flipped_micros"]?.integer)
        fileNotes = (json["file_notes"]?.array ?? []).compactMap { FileNote(json: $0) }
        sheets = SheetBindings(json: json["sheets"] ?? .null)
        origins = ColumnOrigins(json: json["origins"] ?? .null)
        loadedOptions = json["loaded_options"]?.string
        (changedMicros, passedChecks) = (json["changed_micros"]?.integer, json["passed_checks"]?.names ?? [])
        filterColumns = (json["filter_columns"]?.array ?? []).compactMap { ColumnDefinition(json: $0) }
    }
}

extension DatasetSpec: ControlRecordCoding {
    /// A cluster compares definitions by their text, so that of a dataset without shards does not mention them.
    package var json: JSON {
        var members = [JSON.Member("tenant", .string(tenant))] + nameMembers + (unshardedJSON.members ?? [])
        members += optionalMembers + rollupMembers
        if let sourceSchema { members.append(JSON.Member("source_schema", sourceSchema.json)) }
        if access != DatasetAccess() { members.append(JSON.Member("access", access.json)) }
        if let onLimit { members.append(JSON.Member("on_limit", .string(onLimit.rawValue))) }
        if let dialect { members.append(JSON.Member("dialect", .string(dialect.rawValue))) }
        guard let sharding else { return .object(members) }
        let own: JSON = ["shard_by": .string(sharding.column), "shards": .integer(Int64(sharding.count)), "shard": .optional(sharding.index.map { Int64($0) })]
        return .object(spreadMembers(members + (own.members ?? [])))
    }

    private var unshardedJSON: JSON {
        [
            "source": .array(source.map { .string($0) }),
            "time_column": .optional(timeColumn), "granularity": .optional(granularity?.description),
            "refresh_ms": .optional(refreshMS), "retain_months": .optional(retain.map { Int64($0.months) }),
            "retain_ms": .optional(retain?.milliseconds), "replicas": .integer(Int64(replicas)), "fallback": .bool(fallback),
            "start_ms": .optional(filter.startMS), "end_ms": .optional(filter.endMS), "snapshot": .optional(snapshot),
            "dimensions": .array(
                dimensions.map { ["column": .string($0.column), "values": .array($0.values.map { .string($0) })] }),
        ]
    }

    package init?(json: JSON) {
        guard let tenant = json["tenant"]?.string, let name = (json["name"] ?? json["bound_name"])?.string,
            let source = json["source"]?.array?.compactMap(\.string), source.count >= 2
        else { return nil }
        self.init(tenant: tenant, name: name, source: source)
        readOptionalMembers(json)
        timeColumn = json["time_column"]?.string
        granularity = (json["spread"] ?? json)["granularity"]?.string.flatMap { Granularity($0) }
        guard (timeColumn == nil) == (granularity == nil) else { return nil }
        readRollups(json)
        refreshMS = json["refresh_ms"]?.integer
        if let months = json["retain_months"]?.integer {
            retain = CalendarDuration(months: Int(months), milliseconds: json["retain_ms"]?.integer ?? 0)
        }
        replicas = Int(json["replicas"]?.integer ?? 1)
        fallback = json["fallback"]?.bool ?? true
        sourceSchema = json["source_schema"].flatMap { SourceSchema(json: $0) }
        if let stored = json["access"] {
            guard let known = DatasetAccess(json: stored) else { return nil }
            access = known
        }
        onLimit = json["on_limit"]?.string.flatMap { LimitAction(rawValue: $0) }
        dialect = json["dialect"]?.string.flatMap { DatasetDialect(rawValue: $0) }
        filter = TimeFilter(startMS: json["start_ms"]?.integer, endMS: json["end_ms"]?.integer)
        snapshot = json["snapshot"]?.string
        if let column = json["shard_by"]?.string, let count = json["shards"]?.integer {
            sharding = Sharding(column: column, count: Int(count), index: json["shard"]?.integer.map { Int($0) })
            sharding?.spread = json["spread"]?["strategy"]?.string
        }
        dimensions = (json["dimensions"]?.array ?? []).compactMap { item in
            guard let column = item["column"]?.string, let values = item["values"]?.array else { return nil }
            return Dimension(column: column, values: values.compactMap(\.string))
        }
    }
}
