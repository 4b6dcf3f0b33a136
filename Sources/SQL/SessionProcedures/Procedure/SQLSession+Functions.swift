package import Base
package import Catalog
internal import ColumnBinding
internal import Columnar
internal import SQLSyntax
package import SessionCore
internal import TableEngine

extension SQLSession {
    /// Functions may call each other so deep.
    private static let depthMax = 32

    /// Runs a function with a query's arguments, and gives its rows.
    func rows(
        of function: FunctionDefinition, _ given: [String?], _ control: StatementControl
    ) async throws(LeibrixError) -> [[Value]] {
        let arguments = function.arguments
        if function.isStrict, given.prefix(arguments.count).contains(nil) {
            return function.returnsSet ? [] : [[.null]]
        }
        let result = try await run(function, control) { (run) async throws(LeibrixError) in
            run.result.polymorphic = PolymorphicTypes.resolved(
                arguments, given.dropFirst(arguments.count).compactMap { $0 })
            // The engine puts it behind the arguments and the types of the polymorphic ones.
            let count: Int = arguments.count + arguments.count { PolymorphicTypes.has($0.engineType) }
            run.variables.collation = given.count > count ? given[count] : nil
            var values = given[...]
            for (place, parameter) in function.parameters.enumerated() {
                let isGiven = parameter.mode != .table && (parameter.mode != .output || function.isProcedure)
                guard isGiven || function.language == "plpgsql" else { continue }
                let name = "$\(function.language == "sql" ? given.count - values.count + 1 : place + 1)"
                let value = (isGiven ? values.popFirst() ?? nil : nil).flatMap { parameter.mode == .output ? nil : $0 }
                var variable = try run.blank(parameter.type)
                if !variable.isRow { variable.fields[0].value = .optional(value) }
                let row = value.map {
                    ProcedureText.cast(
                        sqlString($0), to: run.result.polymorphic[parameter.engineType] ?? parameter.engineType)
                }
                try await run.declare(name, variable, as: variable.isRow ? row : nil)
                if let own = parameter.name, let found = run.variables.find([name]) {
                    run.variables.declare(own, at: found.place)
                }
            }
        }
        if function.returnsSet { return result.rows }
        // A function in SQL gives the first row of its last query.
        return [
            function.returnsVoid ? [function.language == "sql" ? .null : .string("")] : result.rows.first ?? [.null]
        ]
    }

    /// SECURITY DEFINER lends the owner's rights, and never those of another tenant's user.
    private func definer(of function: FunctionDefinition) throws(LeibrixError) -> UserRecord {
        guard let owner = context.users.user(function.owner), owner.tenant == login.tenant else {
            throw LeibrixError(
                .permissionDenied,
                "the owner of function \(function.name), \(function.owner), is no user of this tenant",
                hint: "ALTER FUNCTION … OWNER TO one.")
        }
        return owner
    }

    func requireCallDepth() throws(LeibrixError) {
        guard nesting.depth >= Self.depthMax else { return }
        throw LeibrixError(
            .limitExceeded, "functions call each other more than \(Self.depthMax) levels deep", hint: "Use a loop.",
            sqlState: "54001")
    }

    /// A body in PL/pgSQL may have met columns that it was not translated for. A procedure may have committed.
    private func requireSameBody(_ body: String, of function: FunctionDefinition) throws(LeibrixError) {
        guard function.language == "plpgsql", !nesting.ownsTransaction,
            ![body, function.body].contains(try context.boundDefinitions.body(of: function))
        else { return }
        throw LeibrixError(
            .serializationFailure, "a dataset of function \"\(function.name)\" got other columns while it ran",
            hint: "Run the statement again.")
    }

    /// Runs a function's block; `prepare` declares what it is given.
    func run(
        _ function: FunctionDefinition, _ control: StatementControl,
        _ prepare: (ProcedureRun) async throws(LeibrixError) -> Void
    ) async throws(LeibrixError) -> ProcedureResult {
        try requireCallDepth()
        let (outer, layers, caller) = (nesting, settings.layers, user)
        if let grants = function.privileges, !function.returnsTrigger,
            !context.privileges.mayUse(.execute, grants, owner: function.owner)
        {
            throw context.privileges.denied(
                function.isProcedure ? "procedure" : "function", function.name, .execute, function.owner)
        }
        let lender = function.isDefiner ? try definer(of: function) : nil
        nesting = RoutineNesting(
            depth: outer.depth + 1, triggers: outer.triggers + (function.returnsTrigger ? 1 : 0),
            ownsTransaction: outer.ownsTransaction && function.isProcedure && function.settings.isEmpty
                && !function.isDefiner, isLent: outer.isLent || lender != nil)
        nesting.isImported = outer.isImported || function.mirror != nil
        nesting.callerView = outer.callerView
        if let lender { user = lender }
        defer {
            nesting = outer
            if lender != nil { user = caller }
            settings.restore(function.settings.keys, of: layers)
        }
        let datasetsVersion: UInt64? = server.datasets?.directoryVersion
        let body: String = try context.boundDefinitions.body(of: function)
        let block = function.language == "plpgsql" ? try ProcedureBlock(body) : try ProcedureBlock(statements: body)
        let run = ProcedureRun(session: self, text: try SQLText(body), control: control, function: function)
        // A query that calls it has the places already, and a write that fires a trigger has not.
        let places = try await takePlaces(control, ofRolesOnly: true)
        defer { leave(places) }
        try await asBlock { () async throws(LeibrixError) in
            for (name, values) in function.settings { try settings.set(name, values, .local) }
            try await prepare(run)
            _ = try await run.run(block)
            if server.datasets?.directoryVersion != datasetsVersion { try requireSameBody(body, of: function) }
            guard function.language == "plpgsql", !function.returnsSet, !function.returnsVoid, !run.result.hasReturned
            else { return }
            guard function.parameters.contains(where: \.isResult) else {
                throw LeibrixError(
                    .invalidValue, "control reached end of function without RETURN",
                    hint: "Every way through it needs a RETURN.", sqlState: "2F005")
            }
            try await run.returnNext(nil)
        }
        return run.result
    }
}

extension StatementContext {
    package func run(
        _ function: FunctionDefinition, _ control: StatementControl,
        _ prepare: (ProcedureRun) async throws(LeibrixError) -> Void
    ) async throws(LeibrixError) -> ProcedureResult {
        try await tableTransaction().scanningCurrent { () async throws(LeibrixError) in
            try await session.run(function, control, prepare)
        }
    }
}
