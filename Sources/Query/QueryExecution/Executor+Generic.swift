// Finds the generic plan of a statement: by its text, or by its shape if its literals vary (ADR 0052).
internal import Base
internal import Columnar
internal import DuckDBKit
internal import SQLSyntax

extension Executor {
    private typealias Found = (key: KeptPlans.Key, entry: GenericPlan.Entry, text: SlottedText?)

    /// After a run with a plan for its values. `isNew`: that plan was made for this statement's text.
    func noteCustomRun(_ plan: any QueryPlan, isNew: Bool, _ request: EngineRequest, nanos: Int) {
        guard let generic = request.genericProfile, plan.prepared.kind == .select,
            request.text.sql.utf8.count <= ExecutionLimits.planTextBytesMax
        else { return }
        let isLarge: Bool = plan.facts?.relations.contains { $0.rows > ExecutionLimits.genericRowsMin } == true
        if plan.holdsValues || isNew && isLarge && generic.hasPolicySlots {
            let entry: GenericPlan.Entry = genericEntry(Self.key(request.text.sql, generic.profile, request.parameters))
            entry.trial.ranCustom(nanos: nanos)
        }
        guard isNew, isLarge, let text = (try? SQLText(request.text.sql)).flatMap({ SlottedText($0) }) else { return }
        let entry: GenericPlan.Entry = genericEntry(Self.key(text.key, generic.profile, request.parameters))
        entry.note(text)
        entry.slots?.columns = plan.columns
        // A text that comes again has its own plan.
        if entry.slots?.varying.isEmpty == false { kept.hasSlots = true }
        entry.trial.ranCustom(nanos: nanos)
    }

    /// nil unless its generic plan is to be tried now. That is made if need be, and its profile is applied.
    func dueGenericEntry(_ sql: String, _ generic: GenericProfile, _ parameters: QueryParameters)
        throws(LeibrixError) -> GenericPlan.Entry?
    {
        guard let (key, entry, text) = findGeneric(sql, generic, parameters), entry.trial.isDue else { return nil }
        if let text { entry.note(text) }
        try apply(generic.profile)
        if entry.plan == nil {
            guard makePlan(of: entry, sql, text, generic, parameters) else { return nil }
            kept.update(key) { $0.generic = entry }
            report()
        }
        guard let plan = entry.plan else {
            entry.trial.foundUnsuitable()
            return nil
        }
        guard let values = entry.values(of: text, plan.comparedTypes, generic.profile) else { return nil }
        let hasSlots: Bool = values.keys.allSatisfy { plan.comparedTypes.keys.contains($0) }
        guard InvariantWatch.holds(hasSlots, "a generic plan has a slot for each literal that varies") else {
            entry.plan = nil
            return nil
        }
        (plan.literals, plan.policyValues) = (values, generic.policyValues)
        note(plan.prepared)
        lastGenericPlan = plan
        return entry
    }

    /// The generic plan that is about to answer a text without parameters, under the profile that is applied. It
    /// describes that text too, which then need not be bound at all.
    package func genericPlan(describing sql: String, _ policySlots: PolicySlots?) -> (any QueryPlan)? {
        guard let profile, let (_, entry, text) = findGeneric(sql, GenericProfile(profile, policySlots), [:]),
            let text, entry.trial.isDue, let plan = entry.plan, entry.slots?.fits(text) == true,
            entry.values(of: text, plan.comparedTypes, profile) != nil
        else { return nil }
        return plan
    }

    /// For EXPLAIN ROUTE, of a statement whose own plan is not kept for this reason. nil if a generic plan would answer.
    func explain(_ miss: String, _ sql: String, _ generic: GenericProfile, _ parameters: QueryParameters) -> String? {
        guard let entry = findGeneric(sql, generic, parameters, evenWithOwnPlan: true)?.entry else { return miss }
        if entry.plan != nil, entry.trial.isDue { return nil }
        let obstacle: String? = entry.obstacle ?? entry.plan.map { _ in "it was slower than plans for the values" }
        return miss + "; no generic plan: " + (obstacle ?? "that is made after three runs")
    }

    /// The entry of the text if that is due, or else that of its shape. nil where the text has a plan of its own that
    /// has run and needs no further bind, which is cheaper.
    private func findGeneric(
        _ sql: String, _ generic: GenericProfile, _ parameters: QueryParameters, evenWithOwnPlan: Bool = false
    ) -> Found? {
        followFunctions()
        guard kept.hasGenerics, sql.utf8.count <= ExecutionLimits.planTextBytesMax else { return nil }
        let textKey: KeptPlans.Key = Self.key(sql, generic.profile, parameters)
        let ofText: Found? = kept.entry(for: textKey)?.generic.map { (textKey, $0, nil) }
        let isDue: Bool = ofText?.entry.trial.isDue == true
        if isDue && !generic.hasPolicySlots || !isDue && !kept.hasSlots { return ofText }
        if !evenWithOwnPlan, let own = kept.entry(for: KeptPlans.Key(sql: sql, profile: generic.sessionProfile)),
            own.miss == nil, own.plan?.holdsValues == false
        {
            return nil
        }
        guard !isDue, let text = (try? SQLText(sql)).flatMap({ SlottedText($0) }),
            case let key = Self.key(text.key, generic.profile, parameters), let entry = kept.entry(for: key)?.generic,
            entry.slots?.varying.isEmpty == false
        else { return ofText }
        return (key, entry, text)
    }

    /// False if that must wait for other values, or for a further run with a plan for them.
    private func makePlan(
        of entry: GenericPlan.Entry, _ sql: String, _ text: SlottedText?, _ generic: GenericProfile,
        _ parameters: QueryParameters
    ) -> Bool {
        // Those of an earlier plan may be from before a change of the schema.
        let columns: [DataType.Field]? = entry.slots?.columns.take()
        guard text == nil || columns != nil else { return false }
        let slotted: String = text?.sql(slots: entry.slots?.varying ?? []) ?? sql
        do throws(GenericPlan.Obstacle) {
            // The statement is prepared as any other, and so under policies that have their values.
            guard (try? apply(generic.sessionProfile)) != nil,
                let (made, isKept) = try? prepare(KeptPlans.Key(sql: slotted, profile: generic.sessionProfile)),
                (try? apply(generic.profile)) != nil
            else { throw .needsValues }
            guard isKept, !made.callsSession else { throw .cannotBeKept }
            guard let values = entry.values(of: text, made.parameterTypes, generic.profile) else {
                entry.obstacle = "a literal that varies is not spelled plainly"
                entry.trial.ranGeneric(nanos: nil)
                return false
            }
            let plan = try GenericPlan(made, parameters.merging(values) { $1 }, generic.policyValues, on: connection)
            let isSame: Bool = text.map { entry.slots?.keepMeaning(in: $0, plan.facts?.dialect) == true } ?? true
            guard isSame, text == nil || plan.columns == columns else {
                throw GenericPlan.Obstacle(reason: "a slot would have another type or name than its literal")
            }
            (entry.plan, entry.obstacle) = (plan, nil)
        } catch {
            entry.obstacle = error.reason
        }
        return true
    }

    private func genericEntry(_ key: KeptPlans.Key) -> GenericPlan.Entry {
        if let known = kept.entry(for: key)?.generic { return known }
        let entry = GenericPlan.Entry()
        kept.update(key) { $0.generic = entry }
        return entry
    }

    /// NULLs and booleans are constants in a generic plan, since they switch parts of a statement off, and a decimal's
    /// digits are its type. So each pattern of the first few has its own plan.
    private static func key(_ sql: String, _ profile: ExecutionProfile, _ parameters: QueryParameters) -> KeptPlans.Key
    {
        let switches: [(Int, String)] = parameters.compactMap { number, parameter in
            switch parameter.value {
            case .null: (number, "n")
            case .boolean(let isTrue): (number, isTrue ? "t" : "f")
            case .decimal(_, let width, let scale): (number, "d\(width).\(scale)")
            default: nil
            }
        }
        let pattern: [String] = switches.sorted(by: <).prefix(ExecutionLimits.genericSwitchesMax).map { "\0\($0)\($1)" }
        return KeptPlans.Key(sql: pattern.isEmpty ? sql : sql + pattern.joined(), profile: profile)
    }
}

extension GenericPlan.Entry {
    /// A plan is for the literals that have varied so far.
    fileprivate func note(_ text: SlottedText) {
        if slots == nil { slots = LiteralSlots(text) }
        if slots?.note(text) == true { plan = nil }
    }

    fileprivate func values(of text: SlottedText?, _ compared: [Int: DataType?], _ profile: ExecutionProfile)
        -> QueryParameters?
    {
        guard let text else { return [:] }
        return slots?.values(of: text, compared: compared, isInUTC: ["UTC", "Etc/UTC"].contains(profile.timeZone))
    }
}
