// Which function or operator a call is, by the types given to it: PostgreSQL 15, chapters 10.2 and 10.3, step by step.
internal import Catalog

/// The one that is called.
struct Overload: Sendable {
    /// As it was declared, for the call's number of arguments.
    var declared: Signature
    /// With the call's types in the place of polymorphic ones; `unknown` where the call does not tell them.
    var actual: Signature
}

extension TypeRules {
    enum Choice {
        case one(Overload)
        /// 42883: none takes the types.
        case none
        /// 42725: several do, equally well.
        case several

        var overload: Overload? { if case .one(let overload) = self { overload } else { nil } }
    }

    func operation(_ name: String, _ given: [UInt32]) -> Choice {
        let named = Signature.builtIn(name)
        // An operand without a type is taken to have the other's.
        let known = given.filter { $0 != PostgresOID.unknown }
        if given.count == 2, known.count == 1, let found = named.first(where: { $0.arguments == known + known }) { return .one(Overload(declared: found, actual: found)) }
        return choose(named, given)
    }

    func choose(_ signatures: [Signature], _ given: [UInt32]) -> Choice {
        // 1. The one of exactly these types.
        if let found = signatures.first(where: { $0.arguments == given && !$0.isVariadic }) { return .one(Overload(declared: found, actual: found)) }
        // 2. Those that the types can be given to without being asked.
        var left = signatures.compactMap { $0.taking(given.count).flatMap { fitted($0, given) } }
        if left.isEmpty { return .none }
        // 3. Most exact matches, then most preferred types where something has to change.
        left = best(left, given) { $0 == $1 }
        left = best(left, given) { $0 == $1 || category($0) == category($1) && CoercionRules.isPreferred($1) }
        if left.count > 1 { left = byCategories(left, given) }
        // 5. Arguments without a type are taken to have that of all others.
        let known = Set(given).subtracting([PostgresOID.unknown])
        if left.count > 1, known.count == 1, let type = known.first { left.removeAll { fitted($0.declared, given.map { _ in type }) == nil } }
        return left.count == 1 ? .one(left[0]) : .several
    }

    private func best(_ candidates: [Overload], _ given: [UInt32], _ matches: (_ given: UInt32, _ wanted: UInt32) -> Bool) -> [Overload] {
        let scores = candidates.map { zip(given, $0.declared.arguments).count { $0 != PostgresOID.unknown && matches($0, $1) } }
        let highest = scores.max()
        return zip(candidates, scores).filter { $0.1 == highest }.map(\.0)
    }

    /// 4. For arguments without a type: the category of strings if any takes one, or the one category that all take, and its preferred type.
    private func byCategories(_ candidates: [Overload], _ given: [UInt32]) -> [Overload] {
        var left = candidates
        for place in given.indices where given[place] == PostgresOID.unknown {
            let wanted = candidates.map { $0.declared.arguments[place] }
            let categories = Set(wanted.map(category))
            guard let chosen = categories.contains("S") ? "S" : categories.count == 1 ? categories.first : nil else { return candidates }
            let hasPreferred = wanted.contains { category($0) == chosen && CoercionRules.isPreferred($0) }
            left.removeAll { category($0.declared.arguments[place]) != chosen || hasPreferred && !CoercionRules.isPreferred($0.declared.arguments[place]) }
        }
        return left.isEmpty ? candidates : left
    }

    // MARK: Polymorphic types

    private enum Form { case value, noArray, label, array, range, multirange }

    /// Those that are compatible need a common type, and the others the same one.
    private static let polymorphic: [UInt32: (form: Form, isCompatible: Bool)] = [
        2283: (.value, false), 2776: (.noArray, false), 3500: (.label, false), 2277: (.array, false), 3831: (.range, false), 4537: (.multirange, false),
        5077: (.value, true), 5079: (.noArray, true), 5078: (.array, true), 5080: (.range, true), 4538: (.multirange, true),
    ]

    static func isPolymorphic(_ type: UInt32) -> Bool { polymorphic[type] != nil }

    /// nil where it does not take the types.
    private func fitted(_ signature: Signature, _ given: [UInt32]) -> Overload? {
        var (same, compatible): ([UInt32], [UInt32]) = ([], [])
        for (wanted, type) in zip(signature.arguments, given) where type != PostgresOID.unknown {
            guard let (form, isCompatible) = Self.polymorphic[wanted] else {
                if converts(type, to: wanted) { continue }
                return nil
            }
            guard let inner = inner(type, form) else { return nil }
            if isCompatible { compatible.append(inner) } else { same.append(inner) }
        }
        guard same.allSatisfy({ $0 == same[0] }), let common = common(compatible) else { return nil }
        // A text without a type is no label by itself.
        if signature.arguments.contains(where: { Self.polymorphic[$0]?.form == .label }), same.first.map(category) != "E" { return nil }
        func actual(_ type: UInt32) -> UInt32 {
            guard let (form, isCompatible) = Self.polymorphic[type] else { return type }
            return (isCompatible ? common : same.first).flatMap { outer($0, form) } ?? PostgresOID.unknown
        }
        var fitted = signature
        fitted.arguments = signature.arguments.map(actual)
        fitted.result = actual(signature.result)
        fitted.columns = signature.columns.map { ($0.name, actual($0.type)) }
        return Overload(declared: signature, actual: fitted)
    }

    /// The type of values that a type of this form is made of.
    private func inner(_ type: UInt32, _ form: Form) -> UInt32? {
        switch form {
        case .value, .label: type
        case .noArray: element(of: type) == nil ? type : nil
        case .array: element(of: type)
        case .range, .multirange: PostgresType[type]?.kind == (form == .range ? .range : .multirange) ? bound(of: type) : nil
        }
    }

    private func outer(_ type: UInt32, _ form: Form) -> UInt32? {
        switch form {
        case .value, .noArray, .label: type
        case .array: array(of: type)
        case .range, .multirange: range(of: type, form == .range ? .range : .multirange)
        }
    }
}
