// What PostgreSQL knows of types, users' among them, and the type that several values get where they meet (PostgreSQL 15, chapter 10.5). A domain is
// its base type here.
internal import Catalog
internal import Columnar

struct TypeRules: Sendable {
    /// Users' types by their numbers.
    private var own: [UInt32: TypeDefinition] = [:]
    private var arrays: [UInt32: UInt32] = [:]
    private var elements: [UInt32: UInt32] = [:]

    init(_ types: [TypeDefinition] = []) {
        for type in types {
            own[type.id.rawValue] = type
            arrays[type.id.rawValue] = type.arrayOID
            elements[type.arrayOID] = type.domain?.postgres.oid ?? type.id.rawValue
        }
    }

    func element(of type: UInt32) -> UInt32? { elements[type] ?? PostgresType[type].flatMap { $0.category == "A" ? $0.elementOID : nil } }
    func array(of type: UInt32) -> UInt32? { arrays[type] ?? PostgresType[type].flatMap { $0.arrayOID == 0 ? nil : $0.arrayOID } }
    func fields(of type: UInt32) -> [TableColumn]? { own[type].flatMap { $0.fields.isEmpty ? nil : $0.fields } }
    func enumeration(_ type: UInt32) -> TypeDefinition? { own[type].flatMap { $0.labels.isEmpty ? nil : $0 } }

    /// Of a range or a multirange.
    func bound(of type: UInt32) -> UInt32? { PostgresType[type].flatMap { DataType.rangeElements[$0.name] }?.postgres.oid }

    /// The range or the multirange over a type.
    func range(of bound: UInt32, _ kind: PostgresType.Kind) -> UInt32? {
        DataType.rangeElements.lazy.filter { $0.value.postgres.oid == bound }.compactMap { PostgresType[$0.key] }.first { $0.kind == kind }?.oid
    }

    func category(_ type: UInt32) -> Character { elements[type] != nil ? "A" : own[type].map { $0.fields.isEmpty ? "E" : "C" } ?? CoercionRules.category(type) }

    /// Whether values become the other type without being asked.
    func converts(_ source: UInt32, to target: UInt32) -> Bool {
        if source == target || target == PostgresOID.any || CoercionRules.context(from: source, to: target) == .implicit { return true }
        if target == PostgresOID.record { return category(source) == "C" }
        guard let from = element(of: source), let to = element(of: target) else { return false }
        return converts(from, to: to)
    }

    /// nil where they have none in common. Values without a type are left out by the caller.
    func common(_ types: [UInt32]) -> UInt32? {
        guard var chosen = types.first else { return PostgresOID.text }
        for type in types where type != chosen {
            guard category(type) == category(chosen) else { return nil }
            if !CoercionRules.isPreferred(chosen), converts(chosen, to: type), !converts(type, to: chosen) { chosen = type }
        }
        return types.allSatisfy { converts($0, to: chosen) } ? chosen : nil
    }
}
