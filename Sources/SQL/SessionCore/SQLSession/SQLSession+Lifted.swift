// Statements that were seen before. A text as it was sent is looked up first; then the text without its constants, whose plan takes
// them as parameters. Such a plan is made when a shape comes for the second time, and used only where an index answers and the columns are
// those of the text as it was sent: numbers as PostgreSQL types them there, strings as the engine finds them wanted.
internal import Base
internal import Columnar
internal import SQLPlanning
internal import SQLSyntax

extension SQLSession {
    /// A statement looked up: what is known, or what to keep it under.
    struct CacheLookup {
        var known: PreparedStatement?
        let key: StatementCache.Key
        let versions: StatementCache.Versions
        var sharedKey: StatementCache.Key?
        var shapeKey: StatementCache.Key?
        var lifted: LiftedText?
        var isSecond = false
    }

    /// nil in a failed block, and where the transaction's own definitions decide.
    func lookUpCached(_ statement: StatementText, _ types: [DataType?]) -> CacheLookup? {
        guard !transaction.isFailed, work.definitions == 0, statement.sql.utf8.count <= SessionLimits.parsedBytesMax else { return nil }
        let key = StatementCache.Key(.prepared, statement.sql, derived.profile, clientTypes: types)
        var lookup = CacheLookup(key: key, versions: .init(relations: server.relationVersion, tables: planVersion))
        if case (.statement(var known), let isCurrent)? = server.statements.find(key, at: lookup.versions) {
            if !isCurrent {
                known = known.made(of: PlanSource(sql: statement.sql, clientTypes: types, basis: derived.basis))
                keep(text: known, lookup)
            }
            server.counters.knownTexts.add()
            lookup.known = known.renewed(statement)
            return lookup
        }
        lookup.sharedKey = keyWithoutPolicyValues(statement.sql, types)
        if let shared = lookup.sharedKey,
            case .statement(let known)? = server.statements.find(shared, at: lookup.versions)?.value
        {
            server.counters.knownTexts.add()
            let source = PlanSource(sql: statement.sql, clientTypes: types, basis: derived.basis)
            lookup.known = known.made(of: source).renewed(statement)
            return lookup
        }
        guard types.isEmpty, server.tables != nil, let lifted = lifted(statement) else { return lookup }
        var shapeKey = key
        (shapeKey.phase, shapeKey.sql, shapeKey.numbers) = (.lifted, lifted.sql, lifted.literals.map(\.sizeClass))
        lookup.shapeKey = shapeKey
        lookup.lifted = lifted
        switch server.statements.find(shapeKey, at: lookup.versions)?.value {
        case .seen: lookup.isSecond = true
        case .unliftable: lookup.shapeKey = nil
        case .statement(let shape):
            lookup.shapeKey = nil
            guard case .point(let point)? = shape.sessionPlan, let values = Self.values(lifted.literals, shape.parameterTypes)
            else { break }
            server.counters.knownShapes.add()
            let plan = SessionPlan(.lifted(point, values, sql: statement.sql), PlanSource(sql: statement.sql, clientTypes: [], basis: derived.basis))
            lookup.known = PreparedStatement(
                text: statement, parameterTypes: [], outcome: shape.outcome, object: plan, declaredParameters: [:])
        default: break
        }
        return lookup
    }

    /// A query for the engine gets its policies only as it runs, so the sessions of all customers share it.
    private func keyWithoutPolicyValues(_ sql: String, _ types: [DataType?]) -> StatementCache.Key? {
        derived.policySlots?.applied(to: derived.profile).map { .init(.prepared, sql, $0, clientTypes: types) }
    }

    private func lifted(_ statement: StatementText) -> LiftedText? {
        guard let split = recentQuery?.split,
            let place = split.statements.firstIndex(where: { $0.offset == statement.offset && $0.sql == statement.sql })
        else { return nil }
        return LiftedText(split.text, tokens: split.tokens[place])
    }

    /// Keeps what was planned, and plans its shape too when that comes for the second time.
    func keep(_ prepared: PreparedStatement, _ lookup: CacheLookup) async {
        guard work.definitions == 0, planVersion == lookup.versions.tables, let plan = prepared.sessionPlan,
            plan.isForAll
        else { return }
        // Constants are not worth keeping; their shape is.
        let isWritten = if case .family(let own) = plan { own.reuse == .byShape } else { false }
        guard let shapeKey = lookup.shapeKey, let lifted = lookup.lifted else {
            return isWritten ? () : keep(text: prepared, lookup)
        }
        guard plan.isForIndex else {
            server.statements.keep(.unliftable, for: shapeKey, at: lookup.versions)
            return keep(text: prepared, lookup)
        }
        let known: StatementCache.Value = lookup.isSecond ? await shape(lifted, like: prepared) ?? .unliftable : .seen
        server.statements.keep(known, for: shapeKey, at: lookup.versions)
    }

    private func keep(text prepared: PreparedStatement, _ lookup: CacheLookup) {
        let plan: EnginePlan? = if case .engine(let plan)? = prepared.sessionPlan { plan } else { nil }
        let key: StatementCache.Key? = plan == nil ? nil : lookup.sharedKey
        server.statements.keep(.statement(prepared), for: key ?? lookup.key, at: lookup.versions, plan: plan)
    }

    private func shape(_ lifted: LiftedText, like prepared: PreparedStatement) async -> StatementCache.Value? {
        guard let parsed = try? server.parsed.parse(lifted.sql),
            let shape = try? await plan(parsed, StatementText(sql: lifted.sql), lifted.literals.map(\.type)),
            case .point? = shape.sessionPlan, shape.gives(prepared.outcome), Self.values(lifted.literals, shape.parameterTypes) != nil
        else { return nil }
        return .statement(shape)
    }

    /// The constants as the parameters' values; nil where one is no plain value of its type.
    private static func values(_ literals: [LiftedText.Literal], _ types: [DataType]) -> [Value]? {
        guard literals.count == types.count else { return nil }
        var values: [Value] = []
        values.reserveCapacity(literals.count)
        for (literal, type) in zip(literals, types) {
            guard let value = literal.value(type) else { return nil }
            values.append(value)
        }
        return values
    }
}

extension LiftedText.Literal {
    /// As PostgreSQL types the constant; nil for a string, whose type its place decides.
    fileprivate var type: DataType? {
        switch self {
        case .integer(let number): Int32(exactly: number) != nil ? .integer : .bigInt
        case .decimal(_, let digits, let scale): .decimal(width: max(digits, scale), scale: scale)
        case .string: nil
        }
    }

    /// Constants of one class have one type wherever they stand: the engine types whole numbers by their size.
    fileprivate var sizeClass: Int {
        switch self {
        case .string: return 0
        case .decimal(_, let digits, let scale): return 256 + Int(digits) * 32 + Int(scale)
        case .integer(let number):
            switch number.magnitude {
            case 0..<128: return 1
            case 128..<32_768: return 2
            case 32_768..<2_147_483_648: return 3
            default: return 4
            }
        }
    }

    fileprivate func value(_ type: DataType) -> Value? {
        switch (self, type) {
        case (.integer(let number), .integer): Int32(exactly: number).map { _ in .integer(number) }
        case (.integer(let number), .bigInt): .integer(number)
        case (.decimal(let number, _, let scale), .decimal(let width, let wanted)):
            scale == wanted ? .decimal(Int128(number), width: width, scale: scale) : nil
        case (.string(let text), _): literalValue(text, type)
        default: nil
        }
    }
}

extension StatementPlan {
    /// Whether an index answers it, or may answer its shape.
    fileprivate var isForIndex: Bool {
        switch self {
        case .point: true
        case .family(let plan): plan.reuse == .byShape
        default: false
        }
    }

    /// Whether any session may run it.
    var isForAll: Bool {
        switch self {
        case .point: true
        case .family(let plan): plan.reuse != .session
        case .engine(let plan):
            if case .query = plan.parsed.statement { plan.isPlain && plan.sourceNames.isEmpty } else { false }
        default: false
        }
    }
}

extension PreparedStatement {
    fileprivate func renewed(_ text: StatementText) -> PreparedStatement {
        text.offset == self.text.offset ? self : renamed(text)
    }

    fileprivate func gives(_ other: Outcome) -> Bool {
        switch (outcome, other) {
        case (.command, .command): true
        case (.rows(let columns), .rows(let others)): columns == others
        default: false
        }
    }
}
