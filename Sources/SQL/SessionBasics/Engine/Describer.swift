// What a statement's parameters and columns are, without running it.
//
// The engine tells how values are held. Where it takes a parameter for something else than the client or the analyzer says, the text gets a cast. Where
// nobody can tell its type (SELECT $1), it is cast to the first of a few with which the statement can be planned, text first, as PostgreSQL takes
// unknown parameters for text.
internal import Analyzer
package import Base
internal import Catalog
package import Columnar
internal import DuckDBKit
package import SQLSyntax

package struct Describer {
    package let rewritten: RewrittenSQL
    package let parsed: ParsedQuery
    package let prefix: String
    package let suffix: String
    package let clientTypes: [DataType?]
    /// What the analyzer has found for those that the client gives none.
    package let wantedTypes: [Int: DataType]
    package let session: @Sendable (SessionReference) -> String
    package let volatileNames: Set<String>
    package let datasetNames: Set<String>
    package let tableNames: Set<String>
    package let output: OutputQuestion?
    /// Of parameters that stand in ANY(…) and have no type of the client's.
    private(set) var arrays: [Int: DataType] = [:]
    /// By the engine's numbers: parameters of long lists, and the one of each that is described for all.
    private(set) var leaders: [Int: Int] = [:]

    package init(
        rewritten: RewrittenSQL, parsed: ParsedQuery, prefix: String, suffix: String, clientTypes: [DataType?],
        wantedTypes: [Int: DataType], session: @escaping @Sendable (SessionReference) -> String,
        volatileNames: Set<String>, datasetNames: Set<String>, tableNames: Set<String>, output: OutputQuestion?,
        arrays: [Int: DataType] = [:], leaders: [Int: Int] = [:]
    ) {
        (
            self.rewritten, self.parsed, self.prefix, self.suffix, self.clientTypes, self.wantedTypes, self.session,
            self.volatileNames, self.datasetNames, self.tableNames, self.output, self.arrays, self.leaders
        ) = (
            rewritten, parsed, prefix, suffix, clientTypes, wantedTypes, session, volatileNames, datasetNames,
            tableNames, output, arrays, leaders
        )
    }

    private static let guesses: [DataType] = [.varchar, .bigInt, .double, .timestamp, .date]
    private static let attemptsMax = 64
    /// A text that the engine does not compute while it plans. A call of a constant NULL would lose its type.
    private static let opaqueText: String = "(SELECT CAST(NULL AS VARCHAR))"

    /// On a pool thread, with the session's settings applied.
    package func describe(_ executor: Executor) throws(LeibrixError) -> Description {
        var whole = self
        whole.arrays = arrayTypes(executor)
        whole.leaders = AbridgedText(text([:]).sql)?.leaders ?? [:]
        var names = ReferencedObjects()
        let (described, facts) = try executor.connection.namesAsked(into: &names) { () throws(LeibrixError) in
            try whole.described(executor)
        }
        var description = described
        // A plan that was put together from known parts has asked for nothing.
        names.formUnion(description.named)
        description.named = names
        description.isVolatile = hasEffects || facts.map { $0.volatility == .volatile } ?? mayBeVolatile(names)
        let state: StateDependencies? = facts?.dependsOn ?? sampledState(executor, description.bindTypes)
        description.mayHaveEffects = hasEffects || state?.contains(.effects) ?? mayBeVolatile(names)
        description.isMonitoring = MonitoringQuery.matches(parsed.text, names, rewritten.references)
        if let facts, facts.readsDatasets {
            whole.add(facts, to: &description, executor)
            return description
        }
        whole.addRelations(to: &description, executor)
        // The text does not show what its functions and row policies depend on.
        if !(state?.isEmpty ?? rewritten.parameters.isEmpty) { description.isCacheable = false }
        if let facts, facts.aggregatesTables, facts.volatility != .volatile, names.functions.isEmpty, !hasEffects {
            (description.tableFacts, description.executor) = (facts.shared, executor.number)
        }
        // The list of relations may be that of the text alone, without what its functions read.
        if !names.functions.isEmpty || names.relations.contains(where: { tableNames.contains($0.name.lowercased()) }) {
            (description.readsTables, description.isCacheable) = (!tableNames.isEmpty, false)
        }
        return description
    }

    private func described(_ executor: Executor) throws(LeibrixError) -> (Description, QueryFacts?) {
        let numbers = rewritten.parameters
        var (plan, casts) = try firstPlan(executor)
        var types = self.types(of: plan)
        let documents = numbers.filter { (givenType($0) ?? types[$0].flatMap(\.self))?.isJSONB == true }
        var columns = plan.columns
        let isOpen = plan.columns == nil || types.values.contains { $0 == nil }
        if isOpen && !numbers.isEmpty {
            let known = Dictionary(uniqueKeysWithValues: numbers.compactMap { number in types[number].flatMap { $0 }.map { (number, $0) } })
            (plan, casts, columns) = try guess(executor, open: numbers.filter { known[$0] == nil || clientType($0) != nil })
            types = self.types(of: plan)
        } else {
            (plan, casts) = preferClient(executor, plan, casts)
            types = self.types(of: plan)
            columns = plan.columns
        }
        let bindTypes = Dictionary(
            uniqueKeysWithValues: numbers.compactMap { number in (types[number].flatMap { $0 } ?? casts[number]).map { (number, $0) } })
        let description = Description(
            parameterTypes: parameterTypes(bindTypes.merging(documents.map { ($0, .jsonb) }) { $1 }), bindTypes: bindTypes, columns: columns ?? [],
            casts: arrays.merging(casts) { $1 }, relations: [], named: plan.named, isCacheable: false,
            readsTables: false)
        return (description, plan.facts)
    }

    /// The first bind tells all about a query over datasets.
    private func add(_ facts: QueryFacts, to description: inout Description, _ executor: Executor) {
        (description.datasetFacts, description.executor) = (facts.shared, executor.number)
        description.relations = facts.relations.map { relation in
            (relation.schema == "public" ? [relation.name] : [relation.schema, relation.name]).map(
                sqlIdentifierIfNeeded
            ).joined(separator: ".")
        }
        description.isCacheable = facts.volatility != .volatile && description.named.functions.isEmpty && !hasEffects
        // A volatile function may read tables through its session.
        description.readsTables = !tableNames.isEmpty && !(facts.readsOnlyDatasets && description.isCacheable)
        description.output = output?.ask(executor.connection, engineText: text(description.casts).sql)
    }

    private var hasEffects: Bool {
        rewritten.references.contains {
            switch $0 {
            case .setConfig, .sequence: true
            default: false
            }
        }
    }

    private func addRelations(to description: inout Description, _ executor: Executor) {
        let (sql, asked) = (text(description.casts).sql, Set(description.named.relations.map(\.name)))
        // Asking the engine binds the statement once more.
        let isOfTables = !asked.isEmpty && asked.allSatisfy { tableNames.contains($0) && !datasetNames.contains($0) && Self.lastName($0) == $0 }
        let known = isOfTables ? asked.sorted() : relations(sql, description.bindTypes, executor)
        description.relations = known ?? []
        description.isCacheable = known.map(isCacheable) ?? false
        description.readsTables = known.map(readsTables) ?? !tableNames.isEmpty
        description.output = output?.ask(executor.connection, engineText: sql)
    }

    /// The relations that the text names; nil where nobody can tell, so that it must be taken for one that reads tables. The engine
    /// tells none of a text with parameters: they are NULLs for this question.
    private func relations(_ sql: String, _ bindTypes: [Int: DataType], _ executor: Executor) -> [String]? {
        var question = sql
        if !rewritten.parameters.isEmpty {
            let assembled = rewritten.assemble(session: session) { number, _ in "CAST(NULL AS \(bindTypes[number] ?? .varchar))" }
            question = prefix + assembled.sql + suffix
        }
        question = AbridgedText(question)?.sql ?? question
        if let names = try? executor.connection.tableNames(of: question) { return names }
        let query = prefix.isEmpty ? sql : String(sql.dropFirst(prefix.count))
        return executor.connection.syntaxTree(of: AbridgedText(query)?.sql ?? query).flatMap(ViewText.references)?.map(\.sqlName)
    }

    private func givenType(_ number: Int) -> DataType? { (number <= clientTypes.count ? clientTypes[number - 1] : nil) ?? wantedTypes[number] }

    /// jsonb comes as a text, which the engine's cast makes canonical.
    private func clientType(_ number: Int) -> DataType? { givenType(number).map { $0.isJSONB ? .varchar : $0 } }

    private func text(_ casts: [Int: DataType]) -> EngineText {
        let assembled = rewritten.assemble(session: session) { number, name in
            (casts[number] ?? arrays[number]).map { "CAST(\(name) AS \($0))" } ?? name
        }
        return EngineText(assembled, source: parsed.text, prefix: prefix, suffix: suffix)
    }

    /// x = ANY($1): the engine cannot tell the type of an array's parameter. It is one of what it is compared with, as x = $1 tells.
    private func arrayTypes(_ executor: Executor) -> [Int: DataType] {
        let open = rewritten.parameters.filter { clientType($0) == nil }
        guard !open.isEmpty, let text = try? SQLText(text([:]).sql) else { return [:] }
        let places = text.tokens.indices.dropFirst(2).filter { place in
            text.tokens[place].kind == .parameter && text.token(at: place - 1).kind == .leftParen && text.token(at: place + 1).kind == .rightParen
                && ["any", "all", "some"].contains { text.isWord(text.token(at: place - 2), $0) }
        }
        guard !places.isEmpty else { return [:] }
        var question = ""
        var copied = 0
        for place in places {
            question += text.string(copied..<text.token(at: place - 2).start) + text.string(text.tokens[place])
            copied = text.token(at: place + 1).end
        }
        question += text.string(copied..<text.bytes.count)
        let types = (try? executor.plan(question, isAnew: true).plan.parameterTypes) ?? [:]
        let numbers = Set(places.compactMap { text.parameterNumber(text.tokens[$0]) })
        return Dictionary(
            uniqueKeysWithValues: open.filter { numbers.contains(rewritten.engineNumber($0)) }.map { number in
                (number, .list(types[rewritten.engineNumber(number)].flatMap { $0 } ?? .varchar))
            })
    }

    /// Type by the client's number.
    private func types(of plan: any QueryPlan) -> [Int: DataType?] {
        let types = plan.parameterTypes
        return Dictionary(uniqueKeysWithValues: rewritten.parameters.compactMap { number in
                let own = rewritten.engineNumber(number)
                return (types[own] ?? leaders[own].flatMap { types[$0] }).map { (number, $0) }
            })
    }

    private func planned(_ executor: Executor, _ casts: [Int: DataType]) throws(LeibrixError) -> any QueryPlan {
        let text = text(casts)
        // What is wrong with it is told of the whole text.
        if let short = AbridgedText(text.sql), let plan = try? executor.plan(short.sql, isAnew: true).plan { return plan }
        let parameters: QueryParameters? =
            rewritten.parameters.isEmpty && executor.profile?.accelerates == true ? [:] : nil
        do throws(LeibrixError) { return try executor.plan(text.sql, isAnew: true, parameters: parameters).plan } catch
        {
            throw text.located(error)
        }
    }

    /// Without casts where the engine can plan it so, since indexes and scans know a bare parameter best. The engine
    /// may also fail for a type that it has guessed, as an interval in `at >= $1 - interval '7 days'`.
    private func firstPlan(_ executor: Executor) throws(LeibrixError) -> (any QueryPlan, [Int: DataType]) {
        do throws(LeibrixError) { return (try planned(executor, [:]), [:]) } catch {
            var casts: [Int: DataType] = [:]
            for number in rewritten.parameters { casts[number] = clientType(number) }
            guard !casts.isEmpty, error.isOfMeaning, error.code != .undefinedRelation else { throw error }
            return (try planned(executor, casts), casts)
        }
    }

    /// Where the client's type and the engine's differ, the client's is cast, if the statement can be planned so. A cast
    /// may change what the engine takes the next parameter for, so this goes on until they agree.
    private func preferClient(_ executor: Executor, _ first: any QueryPlan, _ firstCasts: [Int: DataType])
        -> (any QueryPlan, [Int: DataType])
    {
        var (plan, casts): (any QueryPlan, [Int: DataType]) = (first, firstCasts)
        for _ in 0..<Self.attemptsMax {
            var more: [Int: DataType] = casts
            for (number, type) in types(of: plan) where casts[number] == nil {
                if let wanted = clientType(number), type != wanted, !(wanted.isDecimal && type?.isDecimal == true) {
                    more[number] = wanted
                }
                if type?.isJSONB == true { more[number] = .varchar }
            }
            guard more.count > casts.count, let cast = try? planned(executor, more), cast.columns != nil else { break }
            (plan, casts) = (cast, more)
        }
        return (plan, casts)
    }

    /// Tries casts of the open parameters, in the order of the guesses, the last parameter varying first.
    private func guess(
        _ executor: Executor, open: [Int]
    ) throws(LeibrixError) -> (any QueryPlan, [Int: DataType], [DataType.Field]?) {
        let places = Dictionary(grouping: parsed.text.tokens.indices) { parsed.text.parameterNumber(parsed.text.tokens[$0]) }
        var written: [String: DataType?] = [:]
        let choices = open.map { number in
            clientType(number).map { [$0] } ?? (writtenType(at: places[number]?.first, executor, &written).map { [$0] } ?? []) + guesses(at: places[number] ?? [])
        }
        let declared: Set<Int> = Set(
            open.filter { clientType($0) != nil || places[$0]?.first.flatMap(parsed.text.castType) != nil })
        var indexes = [Int](repeating: 0, count: open.count)
        var first: LeibrixError?
        var unsampled: (plan: any QueryPlan, casts: [Int: DataType])?
        for _ in 0..<Self.attemptsMax {
            let casts = Dictionary(uniqueKeysWithValues: zip(open, zip(choices, indexes).map { $0[$1] }))
            do throws(LeibrixError) {
                let plan = try planned(executor, casts)
                if let columns = plan.columns ?? sampledColumns(executor, casts, declared) {
                    return (plan, casts, columns)
                }
                unsampled = unsampled ?? (plan, casts)
            } catch {
                first = first ?? error
            }
            guard advance(&indexes, choices.map(\.count)) else { break }
        }
        if let (plan, casts) = unsampled, let columns = sampledColumns(executor, casts, Set(open), [Self.opaqueText]) {
            return (plan, casts, columns)
        }
        throw first ?? LeibrixError(
            .syntax, "the types of the parameters cannot be determined", hint: "Cast them: $1::integer.", sqlState: "42P18")
    }

    /// Beside an operator of ranges a parameter is rather a range than one of its elements.
    private func guesses(at places: [Int]) -> [DataType] {
        let text = parsed.text
        let isBeside = places.contains { place in
            [max(place - 1, 0), place + 1].contains { ["&&", "@>", "<@", "-|-", "<<", ">>", "&<", "&>"].contains(text.string(text.tokens[$0])) }
        }
        let ranges = isBeside ? DataType.rangeElements.keys.filter { !$0.contains("multi") }.sorted().map { DataType.alias($0, .varchar) } : []
        return Self.guesses.prefix(1) + ranges + Self.guesses.dropFirst()
    }

    /// What the text casts a parameter to, `$1::integer`: the engine forgets it where the result is cast again.
    private func writtenType(at place: Int?, _ executor: Executor, _ known: inout [String: DataType?]) -> DataType? {
        guard let name = place.flatMap(parsed.text.castType) else { return nil }
        if let type = known[name] { return type }
        let cast = try? SQLText("SELECT NULL::\(name)").forEngine()
        let type = cast.flatMap { try? executor.connection.prepare($0.assemble { _ in "NULL" }.sql).columns?.first?.type }
        known[name] = .some(type)
        return type
    }

    /// A table function's arguments (range($1)) and a percentile's fractions need values to be planned at all: the columns are
    /// then those of the statement with a small constant of each type. The engine plans again with the real values.
    private func sampledColumns(
        _ executor: Executor, _ casts: [Int: DataType], _ declared: Set<Int>,
        _ texts: [String] = ["'1'", Self.opaqueText, "CAST(NULL AS VARCHAR)"]
    ) -> [DataType.Field]? {
        // No constant suits every text, which may have to be a unit or a time zone. The other samples pass every cast,
        // so they cannot test a guess, and stand only for the `declared` parameters.
        for text in texts {
            let assembled: AssembledSQL = rewritten.assemble(session: session) { number, _ in
                casts[number].map { Self.sample(of: $0, text: declared.contains(number) ? text : "'1'") } ?? "NULL"
            }
            if let columns = try? executor.connection.prepare(prefix + assembled.sql + suffix).columns {
                return columns
            }
        }
        return nil
    }

    /// A statement that needs values to be planned has no facts, but calls the same functions with any values.
    private func sampledState(_ executor: Executor, _ types: [Int: DataType]) -> StateDependencies? {
        guard !rewritten.parameters.isEmpty, prefix.isEmpty, case .query = parsed.statement else { return nil }
        for text in [Self.opaqueText, "'1'"] {
            let assembled: AssembledSQL = rewritten.assemble(session: session) { number, _ in
                types[number].map { Self.sample(of: $0, text: text) } ?? "NULL"
            }
            if let state = try? executor.connection.stateDependencies(of: assembled.sql + suffix) { return state }
        }
        return nil
    }

    private static func sample(of type: DataType, text: String) -> String {
        switch type {
        case .varchar: text
        case .date, .timestamp, .timestampTZ: "CAST('2000-01-01' AS \(type))"
        case .interval: "INTERVAL '1 day'"
        case .list(let element) where element.isNumber || element == .numeric: "CAST([1] AS \(type))"
        default: "CAST(\(type.isNumber || type == .numeric ? "1" : "NULL") AS \(type))"
        }
    }

    private func advance(_ indexes: inout [Int], _ counts: [Int]) -> Bool {
        for place in indexes.indices.reversed() {
            indexes[place] += 1
            if indexes[place] < counts[place] { return true }
            indexes[place] = 0
        }
        return false
    }

    /// One type for each of $1 to the highest that the client or the text names.
    private func parameterTypes(_ bindTypes: [Int: DataType]) -> [DataType] {
        var count = max(rewritten.parameters.last ?? 0, clientTypes.count)
        var flags: Set<Int> = []
        for reference in rewritten.references {
            for (number, isFlag) in reference.parameters {
                count = max(count, number)
                if isFlag { flags.insert(number) }
            }
        }
        guard count > 0 else { return [] }
        return (1...count).map { number in
            let (wanted, bound) = (clientType(number), bindTypes[number])
            // numeric says nothing of digits behind the point: those of the column count.
            if wanted?.isDecimal == true, let bound, bound.isDecimal { return bound }
            return (bound?.isJSONB == true ? bound : wanted) ?? bound ?? (flags.contains(number) ? .boolean : .varchar)
        }
    }

    /// Without a bound plan only the names can tell, and a view or a user's function may hide anything.
    private func mayBeVolatile(_ names: ReferencedObjects) -> Bool {
        !names.functions.isEmpty || !names.relations.isEmpty
            || parsed.text.tokens.contains { $0.isName && parsed.text.name($0).map(volatileNames.contains) == true }
    }

    private func readsTables(_ relations: [String]) -> Bool {
        !tableNames.isEmpty && relations.contains { tableNames.contains(Self.lastName($0).lowercased()) }
    }

    private func isCacheable(_ relations: [String]) -> Bool {
        guard !readsTables(relations), !hasEffects else { return false }
        guard relations.allSatisfy({ datasetNames.contains(Self.lastName($0)) }) else { return false }
        for token in parsed.text.tokens where token.kind == .word || token.kind == .quotedWord {
            guard let name = parsed.text.name(token) else { continue }
            if volatileNames.contains(name) || name.hasPrefix("pg_") || name.hasPrefix("has_") || name.hasPrefix("duckdb_") { return false }
        }
        return true
    }

    /// The last part of a qualified name as the engine prints it.
    package static func lastName(_ name: String) -> String {
        guard name.unicodeScalars.last == "\"" else { return name.parts(between: ".").last?.lowercased() ?? name }
        return (try? SQLText(name)).flatMap { text in text.tokens.last(where: \.isName).flatMap { text.name($0) } } ?? name
    }
}

extension LeibrixError {
    /// A wrong value or type, or something that is not supported: another text for the engine may do without it.
    package var isOfMeaning: Bool { ["22", "42", "0A", "XX"].contains { sqlState.hasPrefix($0) } }
}

extension SessionReference {
    /// Numbers of the parameters in the arguments, and whether a flag is wanted there.
    var parameters: [(number: Int, isFlag: Bool)] {
        func number(_ argument: Argument, _ isFlag: Bool) -> [(Int, Bool)] {
            if case .parameter(let number) = argument { [(number, isFlag)] } else { [] }
        }
        switch self {
        case .currentSetting(let name, _): return number(name, false)
        case .setConfig(let name, let value, let isLocal): return number(name, false) + number(value, false) + number(isLocal, true)
        default: return []
        }
    }
}

extension DataType {
    fileprivate var isNumber: Bool {
        switch base {
        case .tinyInt, .smallInt, .integer, .bigInt, .hugeInt, .real, .double, .decimal: true
        case .unsignedTinyInt, .unsignedSmallInt, .unsignedInteger, .unsignedBigInt, .unsignedHugeInt: true
        default: false
        }
    }
}
