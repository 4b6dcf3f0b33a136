internal import Base
internal import Catalog
internal import Columnar
internal import StreamEngine

extension StreamObject {
    var json: JSON {
        var members: [JSON.Member] = [
            .init("kind", .string(kind.rawValue)), .init("name", .string(name)), .init("number", .integer(number)),
            .init("created_at", .integer(createdAt)), .init("created", .integer(createdMicros)), .init("tenant", .string(tenant)),
            .init("owner", .string(owner)), .init("text", .string(text)), .init("lateness", .integer(latenessMicros)),
            .init("columns", .array(columns.map { .object(["name": .string($0.name), "type": $0.type.coded]) })),
            .init("options", .array(options.map { .object(["name": .string($0.name), "value": $0.value.optionCoded]) })),
        ]
        func add(_ name: String, _ text: String?) { if let text { members.append(.init(name, .string(text))) } }
        if creation.firstMicros != createdMicros {
            members.append(.init("first_created", .integer(creation.firstMicros)))
        }
        add("query", query)
        if let meaning { members.append(.init("meaning", meaning.json)) }
        add("failure", failure)
        if let backing { members.append(.init("backing", backing.json)) }
        if let sharding { members.append(.init("sharding", sharding.json)) }
        if !rules.isEmpty { members.append(.init("rules", rules.json)) }
        if kind == .sink { members.append(.init("copies_input", .bool(delivery.mayCopyInput))) }
        if kind == .sink, !delivery.roundsNumerics { members.append(.init("keeps_digits", .bool(true))) }
        add("emit", emit.map(Self.text))
        add("late", lateName)
        if let stateTTLMicros { members.append(.init("state_ttl", .integer(stateTTLMicros))) }
        if delivery.isPaused { members.append(.init("paused", .bool(true))) }
        add("identity", delivery.inheritedIdentity)
        if case let offset = delivery.inheritedEpochOffset, offset != 0 {
            members.append(.init("epoch_offset", .integer(offset)))
        }
        if let pinnedColumns { members.append(.init("pinned", .array(pinnedColumns.map { .string($0) }))) }
        add("input", input)
        add("connector", connector)
        add("format", format)
        if let table { members.append(.init("table", .array(table.map { .string($0) }))) }
        if !tables.isEmpty { members.append(.init("tables", .array(tables.map(\.json)))) }
        if !lookups.isEmpty { members.append(.init("lookups", .array(lookups.map(\.json)))) }
        if !declared.isEmpty { members.append(.init("declared", .array(declared.map(\.json)))) }
        if !asked.isEmpty { members.append(.init("asked", .array(asked.map { .string($0) }))) }
        if !key.isEmpty { members.append(.init("key", .array(key.map { .string($0) }))) }
        if let eventTime { members.append(.init("event_time", eventTime.json)) }
        if !privileges.isEmpty { members.append(.init("privileges", .array(privileges.map(\.coded)))) }
        if !comments.isEmpty { members.append(.init("comments", JSON(texts: comments))) }
        if !earlier.isEmpty { members.append(.init("earlier", .array(earlier.map(\.json)))) }
        return .object(members)
    }

    /// nil for what `json` does not write.
    init?(json: JSON) {
        guard let kind = json["kind"]?.string.flatMap(Kind.init(rawValue:)), let name = json["name"]?.string, let number = json["number"]?.integer,
            let createdAt = json["created_at"]?.integer, let tenant = json["tenant"]?.string, let owner = json["owner"]?.string,
            let text = json["text"]?.string
        else { return nil }
        self.init(kind, name, tenant: tenant, owner: owner, text: text)
        self.number = number
        self.createdAt = createdAt
        creation.micros = json["created"]?.integer ?? 0
        creation.firstMicros = json["first_created"]?.integer ?? creation.micros
        latenessMicros = json["lateness"]?.integer ?? 0
        for column in json["columns"]?.array ?? [] {
            guard let name = column["name"]?.string, let type = column["type"].flatMap({ DataType(coded: $0) }) else { return nil }
            columns.append(DataType.Field(name, type))
        }
        for option in json["options"]?.array ?? [] {
            guard let name = option["name"]?.string, let value = option["value"] else { return nil }
            options.append(SpecOption(name, Value(optionCoded: value)))
        }
        query = json["query"]?.string
        failure = json["failure"]?.string
        backing = json["backing"].flatMap(ViewBacking.init)
        rules = json["rules"].map(SourceRules.init) ?? SourceRules()
        delivery.mayCopyInput = kind != .sink || json["copies_input"] == .bool(true)
        delivery.roundsNumerics = kind == .sink && json["keeps_digits"] != .bool(true)
        if let written = json["meaning"] {
            guard let meaning = QueryMeaning(json: written) else { return nil }
            self.meaning = meaning
        }
        sharding = json["sharding"].flatMap { Sharding(json: $0) }
        if sharding == nil, json["sharding"] != nil { return nil }
        delivery.isPaused = json["paused"] == .bool(true)
        stateTTLMicros = json["state_ttl"]?.integer
        lateName = json["late"]?.string
        delivery.inheritedIdentity = json["identity"]?.string
        delivery.inheritedEpochOffset = json["epoch_offset"]?.integer ?? 0
        pinnedColumns = json["pinned"]?.array?.compactMap(\.string)
        input = json["input"]?.string
        connector = json["connector"]?.string
        format = json["format"]?.string
        table = json["table"]?.array?.compactMap(\.string)
        declared = json["declared"]?.array?.compactMap { ColumnDefinition(json: $0) } ?? []
        asked = json["asked"]?.array?.compactMap(\.string) ?? []
        key = json["key"]?.array?.compactMap(\.string) ?? []
        comments = json["comments"]?.texts ?? [:]
        privileges = json["privileges"]?.array?.compactMap { PrivilegeGrant(coded: $0) } ?? []
        for written in json["tables"]?.array ?? [] {
            guard let input = TableInput(json: written) else { return nil }
            tables.append(input)
        }
        for written in json["lookups"]?.array ?? [] {
            guard let input = LookupInput(json: written) else { return nil }
            lookups.append(input)
        }
        if let written = json["emit"]?.string {
            guard let mode = Self.mode(written) else { return nil }
            emit = mode
        }
        eventTime = json["event_time"].flatMap { SourceDefinition.EventTime(json: $0) }
        for version in json["earlier"]?.array ?? [] {
            guard let version = SourceVersion(json: version) else { return nil }
            earlier.append(version)
        }
    }

    private static func text(_ mode: EmitMode) -> String {
        switch mode {
        case .onWindowClose: "on window close"
        case .onWatermark: "on watermark"
        case .onUpdate: "on update"
        case .changes: "changes"
        case .final: "final"
        case .every(let micros): "every \(micros)"
        }
    }

    private static func mode(_ text: String) -> EmitMode? {
        switch text {
        case "on window close": .onWindowClose
        case "on watermark": .onWatermark
        case "on update": .onUpdate
        case "changes": .changes
        case "final": .final
        default: text.hasPrefix("every ") ? Int64(text.dropFirst(6)).map { .every(micros: $0) } : nil
        }
    }
}

extension Value {
    /// The values that options have.
    fileprivate var optionCoded: JSON {
        switch self {
        case .string(let text): .string(text)
        case .integer(let number): .integer(number)
        case .double(let number): .number(number)
        case .boolean(let flag): .bool(flag)
        case .list(let values): .array(values.map(\.optionCoded))
        default: .null
        }
    }

    fileprivate init(optionCoded json: JSON) {
        switch json {
        case .string(let text): self = .string(text)
        case .integer(let number): self = .integer(number)
        case .number(let number): self = .double(number)
        case .bool(let flag): self = .boolean(flag)
        case .array(let values): self = .list(values.map { Value(optionCoded: $0) })
        default: self = .null
        }
    }
}
