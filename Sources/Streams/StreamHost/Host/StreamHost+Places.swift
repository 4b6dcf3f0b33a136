public import Catalog
internal import Base
internal import Confinement
internal import Connectors
public import ControlStore

extension StreamHost {
    /// What a source's or sink's options may name.
    func grant(_ context: inout ConnectorContext) {
        context.variables = configuration.variables
        context.secrets = configuration.secrets()
        context.checkPlace = configuration.checkPlace
        context.addressPolicy = configuration.addressPolicy
        context.awsCredentials = configuration.awsCredentials
        context.memory = connectorMemory
    }

    /// The places and variables that a tenant's sources, sinks and lookup tables name, as CREATE left them in the control store.
    public static func places(of tenant: String, in stored: ControlState, variables: [String: String]) -> (places: [Place], variables: [String]) {
        var places: [Place] = []
        var names: Set<String> = []
        var context = ConnectorContext()
        (context.variables, context.isNew) = (variables, false)
        for (name, value) in stored.settings where name.hasPrefix(keyPrefix(tenant)) {
            guard let object = (try? JSON.parse(value)).flatMap({ StreamObject(json: $0) }), let kind = object.connector else { continue }
            let spec = ConnectorSpec(name: object.name, kind: kind, options: object.options, format: object.format, columns: object.columns)
            places += spec.places(context)
            names.formUnion(spec.variableNames)
        }
        return (places, names.sorted())
    }

    /// What names of the tenant's objects in the control store begin with.
    public static func keyPrefix(_ tenant: String) -> String { "stream/\(tenant)/" }
}
