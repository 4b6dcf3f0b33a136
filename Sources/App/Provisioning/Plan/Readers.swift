internal import Definitions

/// Which relations and functions of a configuration show what another one holds.
struct Readers {
    /// By what they read. A relation also reads what its policies do.
    private var direct: [DefinitionKey: Set<DefinitionKey>] = [:]
    private var inputs: [DefinitionKey: Set<DefinitionKey>] = [:]
    private var policyInputs: Set<DefinitionKey> = []

    init(_ objects: [DefinitionKey: Definition]) {
        var dependencies = Dependencies(objects)
        // A dataset names other relations only in its foreign keys.
        for object in objects.values where object.kind == .policy || object.key.isReadable && object.kind != .dataset {
            let reader: DefinitionKey = object.parent ?? object.key
            for used in dependencies.of(object.key) where used.isReadable && used != reader {
                direct[used, default: []].insert(reader)
                inputs[reader, default: []].insert(used)
                if object.kind == .policy { policyInputs.insert(used) }
            }
        }
        policyInputs = Self.closure(of: policyInputs, inputs)
    }

    /// With the object itself.
    func of(_ key: DefinitionKey) -> Set<DefinitionKey> { Self.closure(of: [key], direct) }

    /// These objects, and all that they read.
    func withInputs(_ keys: Set<DefinitionKey>) -> Set<DefinitionKey> { Self.closure(of: keys, inputs) }

    /// Whether its rows decide what a policy shows.
    func isReadByPolicy(_ key: DefinitionKey) -> Bool { policyInputs.contains(key) }

    private static func closure(of keys: Set<DefinitionKey>, _ edges: [DefinitionKey: Set<DefinitionKey>])
        -> Set<DefinitionKey>
    {
        var (found, open): (Set<DefinitionKey>, [DefinitionKey]) = (keys, Array(keys))
        while let key = open.popLast() { open += (edges[key] ?? []).filter { found.insert($0).inserted } }
        return found
    }
}

extension DefinitionKey {
    /// A relation or a function.
    var isReadable: Bool { family == .table || family == .function }
}
