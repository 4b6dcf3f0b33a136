// CREATE, ALTER and DROP TRIGGER.
internal import Base
internal import Catalog
internal import Columnar
internal import SQLSyntax
internal import SessionChanges
internal import SessionCore
internal import TableEngine

struct TriggerHandler: StatementWork {
    let context: StatementContext

    func createTrigger(_ create: CreateTrigger, _ parsed: ParsedQuery, _ control: StatementControl) async throws(LeibrixError) -> Defined {
        var owner = try triggerOwner(create.table)
        let table = owner.table
        try Self.check(create, isOfView: owner.view != nil)
        guard let function = try context.names.functions(named: create.function).first(where: \.arguments.isEmpty) else {
            throw LeibrixError(
                .undefinedFunction, "function \(create.function.text)() does not exist", hint: "CREATE FUNCTION … RETURNS trigger.", position: create.function.position)
        }
        guard function.returnsTrigger else {
            throw LeibrixError(
                .typeMismatch, "function \(function.name) must return type trigger", hint: "CREATE FUNCTION … RETURNS trigger.", position: create.function.position,
                sqlState: "42P17")
        }
        let places = try ChangeHandler(context).changeText(table, ChangeTarget(name: create.table, range: 0..<0), parsed).places(create.columns)
        var trigger = TriggerDefinition(
            name: create.name.name, timing: create.timing, events: create.events, columns: places.map { table.columns[$0].attributeNumber }, isOfRows: create.isOfRows,
            condition: create.condition.map { parsed.text.string($0) }, function: function.id, arguments: create.arguments)
        trigger.transitions = create.transitions
        let blank = table.columns.map { _ in Value.null }
        if let query = try trigger.conditionQuery(ChangedRow(old: blank, new: blank), table) {
            _ = try await context.planner.enginePlan(try ParsedQuery(query), [], tag: "SELECT")
        }
        if !create.orReplace { try requireFree(create.name, owner) }
        owner.triggers = owner.triggers.filter { $0.name != trigger.name } + [trigger]
        return try await write(owner, control)
    }

    private static func check(_ create: CreateTrigger, isOfView: Bool) throws(LeibrixError) {
        func require(_ holds: Bool, _ message: String, _ state: String) throws(LeibrixError) {
            if !holds { throw LeibrixError(.syntax, message, hint: "Choose another kind of trigger.", position: create.name.position, sqlState: state) }
        }
        let (isInstead, events) = (create.timing == "INSTEAD OF", create.events)
        try require(Set(events).count == events.count, "duplicate trigger events specified", "42601")
        try require(isOfView || !isInstead, "tables cannot have INSTEAD OF triggers", "42809")
        try require(
            !isOfView || isInstead == create.isOfRows && !events.contains("TRUNCATE"), "a view's triggers are INSTEAD OF for each row, or for each statement", "42809")
        try require(!isInstead || create.condition == nil && create.columns.isEmpty, "INSTEAD OF triggers cannot have WHEN conditions or column lists", "0A000")
        try require(!create.isOfRows || !events.contains("TRUNCATE"), "TRUNCATE FOR EACH ROW triggers are not supported", "0A000")
        guard !create.transitions.isEmpty else { return }
        try require(
            create.timing == "AFTER" && !isOfView && events.count == 1 && create.columns.isEmpty, "transition tables are for AFTER triggers of one event on a table",
            "42P17")
        try require(
            create.transitions.keys.allSatisfy { events == ["UPDATE"] || events == [$0 == "old" ? "DELETE" : "INSERT"] }, "the event has no such transition table",
            "42P17")
    }

    private func triggerOwner(_ name: SQLSyntax.ObjectName) throws(LeibrixError) -> TriggerOwner {
        let view = try context.names.lookup(name).flatMap { context.tableCatalog.view($0.id) }
        let owner = if let view, view.partition == nil, !view.isMaterialized { TriggerOwner(view) } else { TriggerOwner(try context.names.table(name)) }
        try context.privileges.requireOwner(owner.table.owner, "table", owner.table.name)
        return owner
    }

    private func requireFree(_ name: Identifier, _ owner: TriggerOwner) throws(LeibrixError) {
        guard owner.triggers.contains(where: { $0.name == name.name }) else { return }
        throw LeibrixError(
            .duplicateObject, "trigger \"\(name.name)\" for relation \"\(owner.table.name)\" already exists", hint: "DROP TRIGGER, or CREATE OR REPLACE.",
            position: name.position)
    }

    private func write(_ owner: TriggerOwner, _ control: StatementControl) async throws(LeibrixError) -> Defined {
        try await context.defining(control) { (tables) async throws(LeibrixError) in try owner.write(tables) }
        return Defined()
    }

    func alterTrigger(
        _ name: Identifier, _ relation: SQLSyntax.ObjectName, as new: Identifier? = nil, _ control: StatementControl, _ change: (inout TriggerDefinition) -> Void
    ) async throws(LeibrixError) -> Defined {
        var owner = try triggerOwner(relation)
        guard let place = owner.triggers.firstIndex(where: { $0.name == name.name }) else { throw noTrigger(name, owner.table.name) }
        if let new { try requireFree(new, owner) }
        change(&owner.triggers[place])
        return try await write(owner, control)
    }

    func dropTrigger(_ name: Identifier, _ relation: SQLSyntax.ObjectName, _ ifExists: Bool, _ control: StatementControl) async throws(LeibrixError) -> Defined {
        if ifExists, try context.names.lookup(relation) == nil {
            return Defined(notices: [LeibrixError(.undefinedRelation, "relation \"\(relation.text)\" does not exist, skipping", sqlState: "00000")])
        }
        var owner = try triggerOwner(relation)
        guard let place = owner.triggers.firstIndex(where: { $0.name == name.name }) else {
            let error = noTrigger(name, owner.table.name)
            guard ifExists else { throw error }
            return Defined(notices: [LeibrixError(.undefinedObject, error.message + ", skipping", sqlState: "00000")])
        }
        owner.triggers.remove(at: place)
        return try await write(owner, control)
    }

    /// ENABLE and DISABLE TRIGGER; nil is all. To PostgreSQL foreign keys are triggers, and loaders of fixtures and dumps count on that.
    func set(_ name: Identifier?, of table: inout TableDefinition, isEnabled: Bool, withForeignKeys: Bool) throws(LeibrixError) {
        if let name, !table.triggers.contains(where: { $0.name == name.name }) { throw noTrigger(name, table.name) }
        for place in table.triggers.indices where name == nil || table.triggers[place].name == name?.name { table.triggers[place].isEnabled = isEnabled }
        guard withForeignKeys else { return }
        let hasKeys = !table.foreignKeys.isEmpty || !context.tableCatalog.foreignKeys(referencing: table.id).isEmpty
        guard isEnabled || !hasKeys || context.settings.value("is_superuser") == "on" else {
            throw LeibrixError(
                .permissionDenied, "permission denied: only administrators turn off the foreign keys of \"\(table.name)\"", hint: "DISABLE TRIGGER USER leaves them on.")
        }
        table.ignoresForeignKeys = hasKeys && !isEnabled
    }

    private func noTrigger(_ name: Identifier, _ table: String) -> LeibrixError {
        LeibrixError(.undefinedObject, "trigger \"\(name.name)\" for table \"\(table)\" does not exist", hint: "Name a trigger of the table.", position: name.position)
    }
}
