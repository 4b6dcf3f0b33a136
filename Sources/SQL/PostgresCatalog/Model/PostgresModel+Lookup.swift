internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit

extension PostgresModel {
    /// A relation by a name in SQL's spelling, or by its number as text.
    func requiredRelation(_ text: String) throws(LeibrixError) -> DescribedRelation {
        if let number = UInt32(text.trimmed), let relation = relation(oid: number) { return relation }
        let name = try SQLName(text)
        // A stored definition may name a relation of `public` whatever its reader's schemas are.
        guard let relation = callersRelation(name) ?? relation(name) else {
            throw LeibrixError(.undefinedRelation, "relation \"\(text)\" does not exist", hint: "SELECT relname FROM pg_class lists all.")
        }
        return relation
    }

    func callersRelation(_ name: SQLName) -> DescribedRelation? {
        guard name.schema == nil || name.schema == "pg_temp" else { return relation(name) }
        let schemas: [String] = FunctionCaller.schemas.filter { name.schema == nil || $0.hasPrefix("pg_temp_") }
        return schemas.firstNonNil { self.relation(SQLName(schema: $0, name: name.name)) }
    }

    func name(ofType oid: UInt32, modifier: Int32?, in schemas: [String]) -> String {
        if let relation = relation(rowType: oid) { return name(of: relation, in: schemas) }
        if let relation = relation(arrayType: oid) { return name(of: relation, in: schemas) + "[]" }
        let name = TypeNames.sqlName(oid, modifier: modifier, self)
        return TypeNames.neededSchema(oid, in: schemas, self).map { "\(SQLName.quoted($0)).\(name)" } ?? name
    }

    func roleName(_ oid: UInt32) -> String { roles.first { $0.oid == oid }?.name ?? "unknown (OID=\(oid))" }

    func function(oid: UInt32) -> DescribedFunction? { SupportFunctions.byOID[oid] ?? functions.first { $0.oid == oid } ?? ownFunction(oid).map(described) }

    /// By its name alone, perhaps with a schema and arguments.
    func function(named text: String) -> DescribedFunction? {
        let bare = text.split(separator: "(", maxSplits: 1).first.map(String.init) ?? text
        guard let name = try? SQLName(bare.trimmed) else { return nil }
        let types = bare == text ? nil : text.dropFirst(bare.count + 1).dropLast().split(separator: ",").map { TypeNames.oid(String($0), self) }
        let own = snapshot.functions.filter { $0.name == name.name && (name.schema ?? $0.schema) == $0.schema }.map(described)
        if let found = own.first(where: { types == nil || $0.arguments == types }) { return found }
        guard name.schema == nil || name.schema == "pg_catalog" else { return nil }
        if let oid = SupportFunctions.byName[name.name] { return SupportFunctions.byOID[oid] }
        return functions.first { $0.name == name.name }
    }

    /// All users' relations together.
    var bytes: Int64 { relations.reduce(0) { $0 + $1.bytes } }
}
