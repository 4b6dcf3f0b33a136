internal import Catalog
internal import Columnar

extension TypeDefinition.Domain {
    /// The base type's number and modifier, as for a column that is declared with it.
    package var postgres: (oid: UInt32, modifier: Int32) { modifier?.postgres(type) ?? type.postgres }
}
