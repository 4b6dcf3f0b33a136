// CREATE, ALTER and DROP of functions and procedures. The engine has one name space of macros (`FunctionMacros`), so functions of one name are told apart
// by their arguments, whatever their schemas; where these do not differ, by `Names+Namesakes`.
internal import Analyzer
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import Platform
internal import SQLSyntax
internal import SessionCore
internal import TableEngine

struct FunctionHandler: StatementWork {
    let context: StatementContext

    private static let ofGrammar: Set<String> = ["count", "date", "generate_series", "position", "unnest"]

    func createFunction(_ create: CreateFunction, _ parsed: ParsedQuery, _ control: StatementControl) async throws(LeibrixError) -> Defined {
        do throws(LeibrixError) {
            var function = try defined(create, parsed)
            if let old = try replaced(by: function, orReplace: create.orReplace) {
                (function.id, function.owner, function.comment, function.isNamesake) = (old.id, old.owner, old.comment, old.isNamesake)
                function.privileges = old.privileges
            } else {
                function.isNamesake = try await isNamesake(function, control)
                try refuseCapture(by: function)
                let grants = context.tableCatalog.defaultGrants(.function, in: function.schema, of: context.user.name)
                if grants != function.grants { function.privileges = grants }
            }
            function.columnMark = try await context.columnMark(of: function)
            try await put(try await withMacro(function, control), control)
        } catch {
            var error = error
            error.position = create.name.position
            throw context.planner.explained(error)
        }
        let name: String = create.name.last.name
        guard !create.isProcedure, context.server.facts.builtInNames.contains(name) else { return Defined() }
        let notice: LeibrixError = LeibrixError(
            .duplicateObject, "function \"\(name)\" has the name of a built-in function",
            hint: "Only a call that names its schema reaches it.", sqlState: "00000")
        return Defined(notices: [notice])
    }

    private func put(_ function: FunctionDefinition, _ control: StatementControl) async throws(LeibrixError) {
        try await context.defining(control) { (tables) async throws(LeibrixError) in try tables.put(function) }
        try await MaterializedViewHandler(context).checkChangedFunctions()
        try await EngineNames(context).announce(function: function.name, control)
    }

    private func parameter(_ name: String?, _ type: String) throws(LeibrixError) -> FunctionDefinition.Parameter {
        let sql = try context.names.functionType(type, keepsModifiers: false).sql
        return .init(name: name, type: Names.columnNames(ofType: type) == nil ? type : sql, engineType: sql)
    }

    private func defined(_ create: CreateFunction, _ parsed: ParsedQuery) throws(LeibrixError) -> FunctionDefinition {
        let (schema, name) = try context.names.newName(create.name)
        var function = FunctionDefinition(id: try context.requireTables().makeID(), schema: schema, name: name, body: create.body ?? "", owner: context.user.name)
        (function.language, function.returnsSet, function.isProcedure) = (create.language, create.returnsSet, create.isProcedure)
        try apply(create.options, to: &function)
        for written in create.parameters {
            var made = try parameter(written.name?.name, written.type)
            made.mode = .init(rawValue: written.mode) ?? .input
            made.defaultSQL = written.defaultValue.map { parsed.text.string($0) }
            function.parameters.append(made)
        }
        let outputs = function.parameters.filter(\.isResult)
        guard let result = outputs.count > 1 ? "record" : outputs.first?.type ?? create.result ?? (create.isProcedure ? "void" : nil) else {
            throw Self.invalidFunction("function result type must be specified", "Write RETURNS, or a parameter that is OUT.")
        }
        function.result = try parameter(nil, result)
        try resolveTypes(of: &function)
        try Self.check(function)
        return function
    }

    private func resolveTypes(of function: inout FunctionDefinition, schema: String? = nil) throws(LeibrixError) {
        for (place, parameter) in function.parameters.enumerated() {
            function.parameters[place].engineType = try context.names.functionType(parameter.type, keepsModifiers: false, schema: schema).sql
        }
        let (type, fields) = try context.names.functionType(function.result.type, keepsModifiers: false, schema: schema)
        let outputs = function.parameters.filter(\.isResult)
        function.result.engineType = type
        function.columns = fields.isEmpty || function.isProcedure ? outputs : fields.map { .init(name: $0.name, type: "\($0.type)") }
        // One value needs no relation around it.
        if outputs.count == 1, fields.isEmpty, !function.returnsSet, !function.isProcedure { function.columns = [] }
    }

    private func apply(_ options: FunctionOptions, to function: inout FunctionDefinition) throws(LeibrixError) {
        guard !function.isProcedure || options.isStrict == nil && options.volatility == nil else {
            throw Self.invalidFunction("invalid attribute in procedure definition", "STRICT and volatility are of functions.")
        }
        function.isStrict = options.isStrict ?? function.isStrict
        function.isDefiner = options.isDefiner ?? function.isDefiner
        function.volatility = options.volatility ?? function.volatility
        var trial = context.settings
        for (name, values) in options.settings {
            if !values.isEmpty { try trial.set(name, values, .local) }
            function.settings[name] = values.isEmpty ? nil : values
        }
    }

    private static func invalidFunction(_ message: String, _ hint: String) -> LeibrixError { LeibrixError(.syntax, message, hint: hint, sqlState: "42P13") }

    private static func check(_ function: FunctionDefinition) throws(LeibrixError) {
        let arguments = function.arguments
        guard arguments.count <= FunctionDefinition.argumentsMax else {
            throw LeibrixError(.limitExceeded, "functions cannot have more than \(FunctionDefinition.argumentsMax) arguments", hint: "Pass a jsonb.", sqlState: "54023")
        }
        for names in [arguments, function.parameters.filter(\.isResult)].map({ $0.compactMap(\.name) }) where Set(names).count < names.count {
            throw invalidFunction("a parameter name is used more than once", "Give each a name of its own.")
        }
        guard arguments.drop(while: { $0.defaultSQL == nil }).allSatisfy({ $0.defaultSQL != nil }) else {
            throw invalidFunction("input parameters after one with a default value must also have defaults", "Put those with defaults last.")
        }
        if let place = arguments.firstIndex(where: { $0.mode == .variadic }),
            place < arguments.count - 1 || !["[]", "array"].contains(where: arguments[place].engineType.hasSuffix)
        {
            throw invalidFunction("VARIADIC parameter must be an array, and the last input parameter", "Write VARIADIC name type[] last.")
        }
        if let open = (arguments + function.outputs).first(where: { $0.engineType == "record" || $0.engineType.hasPrefix("any") && $0.engineType.hasSuffix("range") }) {
            throw LeibrixError(
                .notSupported, "functions of type \(open.engineType) are not supported", hint: "Name the type; OUT parameters or RETURNS TABLE name a row's.")
        }
        for output in function.outputs where PolymorphicTypes.has(output.engineType) && PolymorphicTypes.sample(of: output.engineType, arguments) == nil {
            throw invalidFunction("cannot determine result data type", "A result of type \(output.engineType) needs an argument of such a type.")
        }
        if function.returnsTrigger, function.language == "sql" || !arguments.isEmpty {
            throw invalidFunction("trigger functions are in PL/pgSQL, and have no declared arguments", "A trigger's arguments are in TG_ARGV.")
        }
    }

    /// The function that it takes the place of.
    private func replaced(by new: FunctionDefinition, orReplace: Bool) throws(LeibrixError) -> FunctionDefinition? {
        for old in alike(new) where old.schema == new.schema {
            guard old.name == new.name else {
                throw LeibrixError(.notSupported, "function \"\(old.name)\" differs in case alone", hint: "Choose another name.")
            }
            guard orReplace else {
                throw LeibrixError(
                    .duplicateObject, "function \"\(new.name)\" already exists with same argument types", hint: "Write CREATE OR REPLACE FUNCTION.", sqlState: "42723")
            }
            try requireChangeable(old)
            guard old.isProcedure == new.isProcedure, old.returnsTrigger == new.returnsTrigger else {
                throw Self.invalidFunction("cannot change return type or kind of existing function", "DROP it first.")
            }
            return old
        }
        return nil
    }

    /// Others of its name with its arguments.
    private func alike(_ new: FunctionDefinition) -> [FunctionDefinition] {
        let types = new.arguments.map(\.engineType)
        return context.tableCatalog.functions.filter { $0.name.lowercased() == new.name.lowercased() && $0.id != new.id && signature($0) == types }
    }

    /// Whether a call by its name alone would be another's. Throws for a name that no call could reach.
    private func isNamesake(_ new: FunctionDefinition, _ control: StatementControl) async throws(LeibrixError) -> Bool {
        if context.tableCatalog.functions(named: new.name, in: [new.schema]).contains(where: \.isNamesake) || alike(new).contains(where: { !$0.isNamesake }) {
            return true
        }
        guard !context.server.macros.names.withLock({ $0.contains(new.name.lowercased()) }) else { return false }
        let isTaken = try await context.server.engine.withExecutor(context.profile, control) { (executor) throws(LeibrixError) in
            try !executor.connection.rows("SELECT 1 FROM duckdb_functions() WHERE lower(function_name) = lower($1) LIMIT 1", [.string(new.name)]).isEmpty
        }
        // The engine is not told pg_temp, and its grammar reads these names as something else even behind a schema.
        let name: String = new.name.lowercased()
        let isHidden: Bool = new.schema == context.names.temporarySchema && Namespace.isBuiltIn(function: name)
        // Macros of such names tell the engine of collations, which row policies rely on.
        let isReserved: Bool = Self.ofGrammar.contains(name) || name.hasPrefix("lbx_collations")
        guard isReserved || isTaken && (isHidden || name.hasPrefix("lbx_")) else { return isTaken }
        throw LeibrixError(.notSupported, "there is a function \"\(new.name)\" already", hint: "Choose another name.")
    }

    private func signature(_ function: FunctionDefinition) -> [String] {
        function.arguments.map { (try? context.names.functionType($0.type, keepsModifiers: false, schema: function.schema).sql) ?? $0.engineType }
    }

    /// With the first body that the engine can plan a call of. A query that is not looked at now is run by the session.
    private func withMacro(_ function: FunctionDefinition, _ control: StatementControl) async throws(LeibrixError) -> FunctionDefinition {
        if function.language == "plpgsql" { _ = try ProcedureBlock(function.body) }
        var bound = function
        if function.language == "sql" { bound.body = context.names.withNamesakes(try SQLText(function.body), in: context.searchSchemas) ?? function.body }
        let mayFail = !context.settings.isOn("check_function_bodies")
        let unknown = function.language == "sql" ? try Self.unknownParameter(of: function) : nil
        if let unknown, !mayFail { throw LeibrixError(.undefinedParameter, "there is no parameter $\(unknown)", hint: "Declare it, or name one of the function's.") }
        var query =
            unknown == nil
            ? try FunctionQuery(bound, among: context.tableCatalog.functions, in: context.planner.namespace) : nil
        if query != nil, let missing = context.names.qualifiedCalls.firstMissing(in: try SQLText(bound.body)) {
            guard mayFail else { throw missing }
            query = nil
        }
        let queries = try await orderedBodies(of: query, function, control) + (try query?.bodies ?? []) + (try query?.asWritten.bodies ?? [])
        if !mayFail, function.language == "sql", !function.returnsVoid { try Self.requireRows(function) }
        var failure: LeibrixError?
        for body in queries + [function.callingBody] {
            // A query that is wrong is refused now. One that the engine only cannot put in the place of a call is run by the session.
            if !queries.contains(body), let failure, !mayFail, query?.draws != true,
                !failure.shows(.unsupportedConstruct)
            {
                break
            }
            var made = function
            (made.macro, made.runsStatements) = (function.macroHead + body, !queries.contains(body))
            do throws(LeibrixError) { try await planCall(of: made, control) } catch {
                failure = failure ?? error
                continue
            }
            return made
        }
        throw failure ?? LeibrixError(.internal, "a function has no body")
    }

    private static func unknownParameter(of function: FunctionDefinition) throws(LeibrixError) -> Int? {
        let text = try SQLText(function.body)
        return text.tokens.compactMap(text.parameterNumber).first { !function.arguments.indices.contains($0 - 1) }
    }

    private static func requireRows(_ function: FunctionDefinition) throws(LeibrixError) {
        let last = try SQLText(try splitStatements(function.body).last?.sql ?? "")
        guard !last.tokens.contains(where: { token in ["select", "values", "table", "returning"].contains { last.isWord(token, $0) } }) else { return }
        var error = invalidFunction("return type mismatch in function declared to return \(function.result.type)", "End it with a query, or write RETURNS void.")
        error.detail = "Function's final statement must be SELECT or INSERT/UPDATE/DELETE RETURNING."
        throw error
    }

    /// A name is an argument's where the query, with that one left as it is, lacks a column. None where a name is both.
    private func orderedBodies(of query: FunctionQuery?, _ function: FunctionDefinition, _ control: StatementControl) async throws(LeibrixError) -> [String] {
        guard let query, function.returnsSet, !function.isPolymorphic || query.namesakes.isEmpty else { return [] }
        let all = Set(query.namesakes.joined())
        var arguments: Set<Int> = []
        for places in query.namesakes {
            for place in places {
                var trial = function
                trial.macro = function.macroHead + (try query.orderedBodies(all.subtracting([place]))[0])
                do throws(LeibrixError) { try await planCall(of: trial, control) } catch { if error.code == .undefinedColumn { arguments.insert(place) } }
            }
            guard arguments.isSuperset(of: places) || arguments.isDisjoint(with: places) else { return [] }
        }
        return try query.orderedBodies(arguments)
    }

    /// Functions that took or gave rows of this type, a table's or a composite one, get its fields as they are now.
    func renewFunctions(over row: DataType, _ control: StatementControl) async throws(LeibrixError) {
        for old in context.tableCatalog.functions where (old.parameters + [old.result]).contains(where: { $0.engineType.contains("\(row)") }) {
            var function = old
            guard (try? resolveTypes(of: &function, schema: old.schema)) != nil, function != old else { continue }
            // One that no longer fits says so when it is called.
            (function.macro, function.runsStatements) = (function.macroHead + function.callingBody, true)
            try await put((try? await withMacro(function, control)) ?? function, control)
        }
    }

    /// Under a name that nobody else sees.
    private func planCall(of function: FunctionDefinition, _ control: StatementControl) async throws(LeibrixError) {
        guard !function.returnsTrigger, !function.isPolymorphic else { return }
        let trial = "lbx_trial_\(context.sessionNumber)"
        let arguments = function.arguments.map { $0.cast($0.defaultSQL.map { "(\($0))" } ?? "NULL") }.joined(separator: ", ")
        // In a condition, where a body that is a bare aggregate or a set is refused.
        let call = try SQLText(function.givesRows ? "SELECT * FROM \(trial)(\(arguments))" : "SELECT 1 WHERE \(trial)(\(arguments)) IS NULL").forEngine()
        guard call.references.isEmpty else { throw LeibrixError(.notSupported, "a default cannot ask for the state of a session", hint: "Ask in the function's body.") }
        let macro = function.macro.replacing(function.bodyName, with: trial, maxReplacements: 1)
        let token = context.work.definitions == 0 ? 0 : try context.tableTransaction().scanToken
        try await context.server.engine.withExecutor(context.profile, scanToken: token, control) { (executor) throws(LeibrixError) in
            try executor.connection.makeDialectMacro(macro)
            defer { try? executor.connection.makeDialectMacro("DROP MACRO \(function.givesRows ? "TABLE " : "")\(trial)") }
            _ = try executor.connection.prepare(call.assemble { _ in "NULL" }.sql)
        }
    }

    private func ownFunction(_ wanted: FunctionName, _ word: String) throws(LeibrixError) -> FunctionDefinition? {
        guard let function = try function(wanted, word) else { return nil }
        try requireChangeable(function)
        return function
    }

    /// Only the session knows who calls, so it runs the statements of a function that not everybody may call.
    func setPrivileges(_ grants: [PrivilegeGrant], of old: FunctionDefinition, _ control: StatementControl) async throws(LeibrixError) {
        var function = old
        function.privileges = grants
        if function.isRestricted { (function.macro, function.runsStatements) = (function.macroHead + function.callingBody, true) }
        try await put(function, control)
    }

    /// nil where there is none. `word` is what the statement calls it.
    func function(_ wanted: FunctionName, _ word: String) throws(LeibrixError) -> FunctionDefinition? {
        let name = wanted.name
        let types = wanted.types?.map { (try? context.names.functionType($0, keepsModifiers: false).sql) ?? $0 }
        let known = try context.names.functions(named: name).filter { types == nil || signature($0) == types }
        guard known.count < 2 else {
            throw LeibrixError(
                .undefinedFunction, "function name \"\(name.text)\" is not unique", hint: "Specify the argument list to select the function unambiguously.",
                position: name.position, sqlState: "42725")
        }
        guard let function = known.first else { return nil }
        guard word == "ROUTINE" || function.isProcedure == (word == "PROCEDURE") else {
            throw LeibrixError(.readOnlyRelation, "\(name.text) is not a \(word.lowercased())", hint: "ROUTINE is either.", position: name.position, sqlState: "42809")
        }
        return function
    }

    static func missing(_ wanted: FunctionName, _ word: String) -> LeibrixError {
        LeibrixError(
            .undefinedFunction, "\(word.lowercased()) \(wanted.name.text)(\(wanted.types?.joined(separator: ", ") ?? "")) does not exist",
            hint: "pg_proc lists what there is.",
            position: wanted.name.position)
    }

    func alterFunction(_ name: FunctionName, _ word: String, _ action: AlterFunctionAction, _ control: StatementControl) async throws(LeibrixError) -> Defined {
        guard let old = try ownFunction(name, word) else { throw Self.missing(name, word) }
        var function = old
        switch action {
        case .comment(let text): function.comment = text
        case .owner(let owner): function.owner = try context.privileges.newOwner(owner)
        case .setSchema(let schema): function.schema = try context.names.newName(SQLSyntax.ObjectName([schema, name.name.last])).schema
        case .rename(let new): function.name = new.name
        case .options(let options):
            try apply(options, to: &function)
            function = try await withMacro(function, control)
        }
        if function.name != old.name || function.schema != old.schema {
            function.mirror = nil
            _ = try replaced(by: function, orReplace: false)
            function.isNamesake = try await isNamesake(function, control)
            try refuseCapture(by: function)
        }
        try await put(function, control)
        try await renameCalls(of: old, to: function, control)
        if function.name != old.name { try await EngineNames(context).announce(function: old.name, control) }
        return Defined()
    }

    func dropFunctions(_ names: [FunctionName], _ word: String, ifExists: Bool, cascade: Bool, _ control: StatementControl) async throws(LeibrixError) -> Defined {
        var notices: [LeibrixError] = []
        var found: [FunctionDefinition] = []
        for name in names {
            if let function = try ownFunction(name, word) {
                found.append(function)
            } else {
                guard ifExists else { throw Self.missing(name, word) }
                notices.append(LeibrixError(.undefinedFunction, Self.missing(name, word).message + ", skipping", sqlState: "00000"))
            }
        }
        let functions = found
        try await dropCallers(of: functions, cascade: cascade)
        try await context.defining(control) { (tables) async throws(LeibrixError) in try Self.drop(functions, cascade: cascade, tables) }
        for function in functions { try await EngineNames(context).announce(function: function.name, control) }
        return Defined(notices: notices)
    }

    /// With `cascade`, the triggers that run them, too.
    static func drop(_ functions: [FunctionDefinition], cascade: Bool, _ tables: TableTransaction) throws(LeibrixError) -> WriteOutcome {
        for function in functions {
            for var owner in TriggerOwner.all(tables.catalog) {
                guard let trigger = owner.triggers.first(where: { $0.function == function.id }) else { continue }
                guard cascade else { throw DropHandler.depended("function \(function.name)()", "trigger \(trigger.name) on \(owner.table.name)") }
                owner.triggers.removeAll { $0.function == function.id }
                let outcome = try owner.write(tables)
                if outcome != .done { return outcome }
            }
            let outcome = try tables.drop(function.id)
            if outcome != .done { return outcome }
        }
        return .done
    }
}
