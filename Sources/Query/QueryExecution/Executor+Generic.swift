// Finds the generic plan of a statement: by its text, or by its shape if its literals vary (ADR 0052).
internal import Base
internal import Columnar
internal import DuckDBKit
internal import SQLSyntax

extension Executor {
    /// After a run with a plan for its values. `isNew`: that plan was made for this statement's text.
    func noteCustomRun(_ plan: any QueryPlan, isNew: Bool, _ request: EngineRequest, nanos: Int) {
        guard let profile = request.genericProfile, plan.prepared.kind == .select,
            request.text.sql.utf8.count <= ExecutionLimits.planTextBytesMax
        else { return }
        if plan.holdsValues {
            genericEntry(Self.key(request.text.sql, profile, request.parameters)).trial.ranCustom(nanos: nanos)
        }
        guard isNew, plan.facts?.relations.contains(where: { $0.rows > ExecutionLimits.genericRowsMin }) == true,
            let text = (try? SQLText(request.text.sql)).flatMap({ SlottedText($0) })
        else { return }
        let entry: GenericPlan.Entry = genericEntry(Self.key(text.key, profile, request.parameters))
        entry.note(text)
        entry.slots?.columns = plan.columns
        // A text that comes again has its own plan.
        if entry.slots?.varying.isEmpty == false { kept.hasSlots = true }
        entry.trial.ranCustom(nanos: nanos)
    }

    /// nil unless its generic plan is to be tried now. That is made if need be, and the profile is applied.
    func dueGenericEntry(_ sql: String, _ profile: ExecutionProfile, _ parameters: QueryParameters)
        throws(LeibrixError) -> GenericPlan.Entry?
    {
        guard kept.hasGenerics else { return nil }
        followFunctions()
        var key: KeptPlans.Key = Self.key(sql, profile, parameters)
        var (found, text): (GenericPlan.Entry?, SlottedText?) = (kept.entry(for: key)?.generic, nil)
        if found?.trial.isDue != true, let shape = dueShape(sql, profile, parameters) {
            (key, found, text) = (shape.key, shape.entry, shape.text)
            shape.entry.note(shape.text)
        }
        guard let entry = found, entry.trial.isDue else { return nil }
        try apply(profile)
        if entry.plan == nil {
            let slotted: String = text?.sql(slots: entry.slots?.varying ?? []) ?? sql
            guard makePlan(of: entry, KeptPlans.Key(sql: slotted, profile: profile), text, parameters) else {
                return nil
            }
            kept.update(key) { $0.generic = entry }
            report()
        }
        guard let plan = entry.plan else {
            entry.trial.foundUnsuitable()
            return nil
        }
        guard let values = entry.values(of: text, plan.comparedTypes, profile) else { return nil }
        let hasSlots: Bool = values.keys.allSatisfy { plan.comparedTypes.keys.contains($0) }
        guard InvariantWatch.holds(hasSlots, "a generic plan has a slot for each literal that varies") else {
            entry.plan = nil
            return nil
        }
        plan.literals = values
        note(plan.prepared)
        lastGenericPlan = plan
        return entry
    }

    /// The generic plan that is about to answer a text without parameters, under the profile that is applied. It
    /// describes that text too, which then need not be bound at all.
    package func genericPlan(describing sql: String) -> (any QueryPlan)? {
        followFunctions()
        guard let profile, let (_, entry, text) = dueShape(sql, profile, [:]), let plan = entry.plan,
            entry.slots?.fits(text) == true, entry.values(of: text, plan.comparedTypes, profile) != nil
        else { return nil }
        return plan
    }

    /// False if that must wait for other values, or for a further run with a plan for them.
    private func makePlan(
        of entry: GenericPlan.Entry, _ key: KeptPlans.Key, _ text: SlottedText?, _ parameters: QueryParameters
    ) -> Bool {
        // Those of an earlier plan may be from before a change of the schema.
        let columns: [DataType.Field]? = entry.slots?.columns.take()
        guard text == nil || columns != nil else { return false }
        guard let (made, isKept) = try? prepare(key), isKept, !made.callsSession else { return true }
        guard let values = entry.values(of: text, made.parameterTypes, key.profile) else {
            entry.trial.ranGeneric(nanos: nil)
            return false
        }
        let plan = GenericPlan(made, parameters.merging(values) { $1 }, on: connection)
        entry.plan = text == nil || plan?.columns == columns ? plan : nil
        return true
    }

    private func dueShape(_ sql: String, _ profile: ExecutionProfile, _ parameters: QueryParameters) -> (
        key: KeptPlans.Key, entry: GenericPlan.Entry, text: SlottedText
    )? {
        guard kept.hasSlots, sql.utf8.count <= ExecutionLimits.planTextBytesMax else { return nil }
        // A plan that has run, and needs no further bind, is cheaper.
        if let own = kept.entry(for: KeptPlans.Key(sql: sql, profile: profile)), own.miss == nil,
            own.plan?.holdsValues == false
        {
            return nil
        }
        guard let text = (try? SQLText(sql)).flatMap({ SlottedText($0) }),
            case let key = Self.key(text.key, profile, parameters), let entry = kept.entry(for: key)?.generic,
            entry.trial.isDue, entry.slots?.varying.isEmpty == false
        else { return nil }
        return (key, entry, text)
    }

    private func genericEntry(_ key: KeptPlans.Key) -> GenericPlan.Entry {
        if let known = kept.entry(for: key)?.generic { return known }
        let entry = GenericPlan.Entry()
        kept.update(key) { $0.generic = entry }
        return entry
    }

    /// NULLs and booleans are constants in a generic plan, since they switch parts of a statement off. So each pattern
    /// of the first few has its own plan.
    private static func key(_ sql: String, _ profile: ExecutionProfile, _ parameters: QueryParameters) -> KeptPlans.Key
    {
        let switches = parameters.filter { $0.value.value.isNull || $0.value.type == .boolean }
        let pattern: [String] = switches.sorted { $0.key < $1.key }.prefix(ExecutionLimits.genericSwitchesMax).map {
            "\0\($0.key)" + ($0.value.value.isNull ? "n" : $0.value.value == .boolean(true) ? "t" : "f")
        }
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
