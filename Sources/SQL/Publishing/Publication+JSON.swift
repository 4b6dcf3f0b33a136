// The stored form of a publication:
//
//   {"format": 2, "content": "from=orders&…", "unfiltered": false, "role": null,
//    "locks": [{"field": "order.customer_id", "join": "order", "column": ["customer_id", 2, "number"]}],
//    "relations": [{"schema": …, "name": …, "identity": …, "protections": […], "columns": [["id", 1, null], …]}],
//    "open": [[null, "amount"], ["order", "id"], …], "open_though_hidden": […], "confines_joins": false,
//    "kept_measures": […]}
//
// Format 1 ends with "relations". It lists only their open columns, which are the same for all joins of a relation.
// Format 3 adds "role_id", and is written only for a role that has one.
// A release that adds a restriction must raise `format`, so that an earlier one refuses the page.
public import Base
internal import ExploreSQL
internal import Visitors

extension Publication {
    private static let format: Int64 = 3

    public var json: JSON {
        let locks = locks.map { lock -> JSON in
            ["field": .string(lock.field), "join": .optional(lock.join), "column": Self.json(lock.column)]
        }
        let relations = relations.map { relation -> JSON in
            [
                "schema": .string(relation.name.schema), "name": .string(relation.name.name),
                "identity": .string(relation.identity), "protections": Self.json(relation.protections.sorted()),
                "columns": .array(relation.columns.map { Self.json($0) }),
            ]
        }
        return [
            "format": .integer(roleID == nil ? 2 : Self.format), "content": .string(page.content),
            "unfiltered": .bool(options.isUnfiltered), "role": .optional(options.role), "locks": .array(locks),
            "relations": .array(relations), "open": stored(open), "open_though_hidden": stored(openThoughHidden ?? []),
            "confines_joins": .bool(confinesJoins), "kept_measures": .array(keptMeasures), "role_id": .optional(roleID),
        ]
    }

    private func stored(_ chosen: Set<ColumnPath>) -> JSON {
        .array(paths.filter(chosen.contains).map { JSON.array([.optional($0.join), .string($0.column)]) })
    }

    /// Throws unless all of it can be read: a part that was skipped could be a restriction.
    public init(json: JSON) throws(LeibrixError) {
        guard let format = json["format"]?.integer, (1...Self.format).contains(format),
            let content = json["content"]?.string,
            let isUnfiltered = json["unfiltered"]?.bool, let storedLocks = json["locks"]?.array,
            let storedRelations = json["relations"]?.array
        else { throw Self.unreadable }
        var locks: [Lock] = []
        for lock in storedLocks {
            guard let field = lock["field"]?.string else { throw Self.unreadable }
            locks.append(Lock(field: field, join: lock["join"]?.string, column: try Self.column(lock["column"])))
        }
        var relations: [Relation] = []
        for stored in storedRelations { relations.append(try Self.relation(stored)) }
        let page = try PageDefinition(content)
        try page.relations.requireTree()
        guard Set(page.relations.all) == Set(relations.map(\.name)),
            locks.allSatisfy({ lock in lock.join == nil || page.relations.joins.contains { $0.alias == lock.join } })
        else { throw Self.unreadable }
        let options = Options(locked: locks.map(\.field), isUnfiltered: isUnfiltered, role: json["role"]?.string)
        self.init(page: page, options: options, relations: relations, locks: locks)
        guard format > 1 else {
            open = Set(paths)
            return
        }
        guard let confines = json["confines_joins"]?.bool, let measures = json["kept_measures"]?.array else {
            throw Self.unreadable
        }
        (open, openThoughHidden) = (try Self.paths(json["open"]), try Self.paths(json["open_though_hidden"]))
        (confinesJoins, keptMeasures, roleID) = (confines, measures, json["role_id"]?.string)
    }

    private static func paths(_ json: JSON?) throws(LeibrixError) -> Set<ColumnPath> {
        guard let list = json?.array else { throw unreadable }
        var paths: Set<ColumnPath> = []
        for item in list {
            guard let pair = item.array, pair.count == 2, let column = pair[1].string else { throw unreadable }
            paths.insert(ColumnPath(join: pair[0].string, column: column))
        }
        return paths
    }

    private static func relation(_ json: JSON) throws(LeibrixError) -> Relation {
        guard let schema = json["schema"]?.string, let name = json["name"]?.string,
            let identity = json["identity"]?.string, let protections = json["protections"]?.array,
            let stored = json["columns"]?.array
        else { throw unreadable }
        var columns: [RelationFacts.Column] = []
        for one in stored { columns.append(try column(one)) }
        return Relation(
            name: RelationName(schema: schema, name: name), identity: identity,
            protections: Set(protections.map { $0.string ?? "" }), columns: columns)
    }

    private static func column(_ json: JSON?) throws(LeibrixError) -> RelationFacts.Column {
        guard let list = json?.array, list.count >= 2, let name = list[0].string, let number = list[1].integer else {
            throw unreadable
        }
        return RelationFacts.Column(name, number: Int(number), keyType: list.last?.string.flatMap(KeyType.init))
    }

    private static func json(_ column: RelationFacts.Column) -> JSON {
        .array([.string(column.name), .integer(Int64(column.number)), .optional(column.keyType?.rawValue)])
    }

    static func json(_ texts: [String]) -> JSON { .array(texts.map { .string($0) }) }

    private static var unreadable: LeibrixError {
        .pageRefusal("its record is damaged, or of a later release", hint: "Unpublish the page, and publish it again.")
    }
}
