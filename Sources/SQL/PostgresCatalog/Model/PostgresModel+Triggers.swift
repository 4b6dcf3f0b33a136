// pg_trigger, information_schema.triggers and pg_get_triggerdef.
internal import Base
internal import Catalog
internal import Columnar

struct DescribedTrigger {
    let relation: DescribedRelation
    let definition: TriggerDefinition

    var oid: UInt32 { SystemOID.derived("trigger", relation.schema, relation.name, definition.name) }
    /// In the order that PostgreSQL writes them.
    var events: [String] { ["INSERT", "DELETE", "UPDATE", "TRUNCATE"].filter(definition.events.contains) }
}

extension PostgresModel {
    var triggers: [DescribedTrigger] { relations.flatMap { relation in relation.triggers.map { DescribedTrigger(relation: relation, definition: $0) } } }

    func triggerRow(_ shape: TableShape, _ described: DescribedTrigger) -> [Value] {
        let trigger = described.definition
        let bits = ["BEFORE": 2, "INSERT": 4, "DELETE": 8, "UPDATE": 16, "TRUNCATE": 32, "INSTEAD OF": 64]
        let type = (trigger.events + [trigger.timing]).compactMap { bits[$0] }.reduce(trigger.isOfRows ? 1 : 0, |)
        return shape.row([
            "oid": oid(described.oid), "tgrelid": oid(described.relation.oid), "tgname": .string(trigger.name), "tgfoid": oid(trigger.function.rawValue),
            "tgtype": .integer(Int64(type)), "tgenabled": trigger.isEnabled ? "O" : "D", "tgnargs": .integer(Int64(trigger.arguments.count)),
            "tgattr": .list(trigger.columns.map { .integer(Int64($0)) }), "tgargs": .blob(trigger.arguments.flatMap { Array($0.utf8) + [0] }),
            "tgqual": .optional(trigger.condition), "tgoldtable": .optional(trigger.transitions["old"]), "tgnewtable": .optional(trigger.transitions["new"]),
        ])
    }

    func triggerCommentRows(_ shape: TableShape) -> [[Value]] {
        triggers.filter { $0.definition.comment != nil }.map {
            shape.row(["objoid": oid($0.oid), "classoid": oid(SystemOID.triggerClass), "objsubid": 0, "description": .optional($0.definition.comment)])
        }
    }

    /// One an event; the standard has no TRUNCATE.
    func standardRows(_ shape: TableShape, _ described: DescribedTrigger) -> [[Value]] {
        let (trigger, relation) = (described.definition, described.relation)
        return described.events.filter { $0 != "TRUNCATE" }.map { event in
            let order = relation.triggers.count { $0.name <= trigger.name && $0.timing == trigger.timing && $0.isOfRows == trigger.isOfRows && $0.events.contains(event) }
            return shape.row([
                "trigger_catalog": catalog, "trigger_schema": .string(relation.schema), "trigger_name": .string(trigger.name), "event_manipulation": .string(event),
                "event_object_catalog": catalog, "event_object_schema": .string(relation.schema), "event_object_table": .string(relation.name),
                "action_order": .integer(Int64(order)), "action_condition": .optional(trigger.condition), "action_statement": .string(actionSQL(trigger)),
                "action_orientation": trigger.isOfRows ? "ROW" : "STATEMENT", "action_timing": .string(trigger.timing),
                "action_reference_old_table": .optional(trigger.transitions["old"]), "action_reference_new_table": .optional(trigger.transitions["new"]),
            ])
        }
    }

    /// A function's name needs no schema: it is one function in all of them.
    private func actionSQL(_ trigger: TriggerDefinition, in schemas: [String] = ["public"]) -> String {
        let name = ownFunction(trigger.function.rawValue).map { (schemas.contains($0.schema) ? [$0.name] : [$0.schema, $0.name]).map(SQLName.quoted) } ?? []
        return "EXECUTE FUNCTION \(name.joined(separator: "."))(\(trigger.arguments.map(sqlString).joined(separator: ", ")))"
    }

    func definitionSQL(_ described: DescribedTrigger, isPretty: Bool, in schemas: [String]) -> String {
        let (trigger, relation) = (described.definition, described.relation)
        let columns = trigger.columns.map { SQLName.quoted(relation.columns[Int($0) - 1].name) }.joined(separator: ", ")
        let events = described.events.map { $0 == "UPDATE" && !columns.isEmpty ? "UPDATE OF " + columns : $0 }.joined(separator: " OR ")
        let table = isPretty ? relation.sqlName : "\(SQLName.quoted(relation.schema)).\(SQLName.quoted(relation.name))"
        let transitions = ["old", "new"].compactMap { side in trigger.transitions[side].map { " \(side.uppercased()) TABLE AS \(SQLName.quoted($0))" } }.joined()
        return "CREATE TRIGGER \(SQLName.quoted(trigger.name)) \(trigger.timing) \(events) ON \(table)" + (transitions.isEmpty ? "" : " REFERENCING" + transitions)
            + " FOR EACH \(trigger.isOfRows ? "ROW" : "STATEMENT") " + (trigger.condition.map { "WHEN (\($0)) " } ?? "") + actionSQL(trigger, in: schemas)
    }
}
