// Users' functions and procedures: their rows, and the statements that would make them again.
internal import Base
internal import Catalog
internal import Columnar

extension PostgresModel {
    func ownFunction(_ oid: UInt32) -> FunctionDefinition? { snapshot.functions.first { $0.id.rawValue == oid } }

    /// What only the engine has a name for is text to clients.
    func typeOID(_ parameter: FunctionDefinition.Parameter) -> UInt32 { TypeNames.oid(parameter.type, self) ?? 25 }

    private func typeName(_ parameter: FunctionDefinition.Parameter) -> String {
        guard let oid = TypeNames.oid(parameter.type, self) else { return parameter.type }
        // pg_dump reads definitions with an empty search_path.
        let schema = relation(rowType: oid).flatMap { $0.isVisible ? $0.schema : nil } ?? TypeNames.neededSchema(oid, in: [], self)
        let name = TypeNames.sqlName(oid, modifier: nil, self)
        return name.contains(".") ? name : schema.map { "\(SQLName.quoted($0)).\(name)" } ?? name
    }

    func described(_ function: FunctionDefinition) -> DescribedFunction {
        DescribedFunction(
            oid: function.id.rawValue, name: function.name, kind: function.isProcedure ? "p" : "f", isStrict: function.isStrict, returnsSet: function.returnsSet,
            volatility: String(function.volatility.lowercased().prefix(1)), result: typeOID(function.result), arguments: function.arguments.map(typeOID))
    }

    func procedureRow(_ shape: TableShape, _ function: FunctionDefinition) -> [Value] {
        let (plain, parameters) = (described(function), function.parameters)
        let hasModes = parameters.contains { $0.mode != .input }
        let variadic = parameters.first { $0.mode == .variadic }.flatMap { PostgresType[typeOID($0)]?.elementOID }
        let defaults = parameters.compactMap(\.defaultSQL)
        let settings = function.settings.sorted { $0.key < $1.key }.map { Value.string("\($0.key)=\($0.value.map { $0.isEmpty ? "\"\"" : $0 }.joined(separator: ", "))") }
        return shape.row([
            "oid": oid(plain.oid), "proname": .string(function.name), "pronamespace": oid(SystemOID.schema(function.schema)),
            "proowner": oid(role(named: function.owner)?.oid ?? SystemOID.owner), "prolang": oid(function.language == "sql" ? 14 : SystemOID.procedural),
            "procost": .real(100), "prorows": .real(function.returnsSet ? 1_000 : 0), "provariadic": oid(variadic ?? 0), "prokind": .string(plain.kind),
            "proisstrict": .boolean(function.isStrict), "proretset": .boolean(function.returnsSet), "provolatile": .string(plain.volatility), "proparallel": "u",
            "prosecdef": .boolean(function.isDefiner), "proacl": accessList(function.owner, function.privileges, [.execute], isAlways: true),
            "pronargs": .integer(Int64(plain.arguments.count)), "pronargdefaults": .integer(Int64(defaults.count)), "prorettype": oid(plain.result),
            "proargtypes": .list(plain.arguments.map { oid($0) }), "prosrc": .string(function.body),
            "proallargtypes": hasModes ? .list(parameters.map { oid(typeOID($0)) }) : .null,
            "proargmodes": hasModes ? .list(parameters.map { .string($0.mode.rawValue) }) : .null,
            "proargnames": parameters.contains { $0.name != nil } ? .list(parameters.map { .string($0.name ?? "") }) : .null,
            "proargdefaults": defaults.isEmpty ? .null : .string(defaults.joined(separator: ", ")), "proconfig": settings.isEmpty ? .null : .list(settings),
        ])
    }

    func routineCommentRows(_ shape: TableShape) -> [[Value]] {
        snapshot.functions.filter { $0.comment != nil }.map { function in
            shape.row(["objoid": oid(function.id.rawValue), "classoid": oid(SystemOID.classes.function), "objsubid": 0, "description": .optional(function.comment)])
        }
    }

    // MARK: information_schema

    private static let modes: [FunctionDefinition.Parameter.Mode: String] = [.input: "IN", .output: "OUT", .both: "INOUT", .variadic: "VARIADIC", .table: "OUT"]

    private func standardType(_ parameter: FunctionDefinition.Parameter) -> (dataType: Value, name: Value) {
        let oid = typeOID(parameter)
        let name = TypeNames.sqlName(oid, modifier: nil, self)
        guard let type = PostgresType[oid] else { return (name.hasSuffix("]") ? "ARRAY" : "USER-DEFINED", .string(name)) }
        return (.string(type.isArray ? "ARRAY" : name), .string(type.name))
    }

    func routineRow(_ shape: TableShape, own function: FunctionDefinition) -> [Value] {
        let type = function.isProcedure ? (.null, .null) : standardType(function.result)
        return shape.row([
            "specific_catalog": catalog, "specific_schema": .string(function.schema), "specific_name": .string("\(function.name)_\(function.id.rawValue)"),
            "routine_catalog": catalog, "routine_schema": .string(function.schema), "routine_name": .string(function.name),
            "routine_type": function.isProcedure ? "PROCEDURE" : "FUNCTION", "data_type": type.0, "type_udt_name": type.1,
            "routine_body": function.language == "sql" ? "SQL" : "EXTERNAL", "routine_definition": .string(function.body),
            "external_language": .string(function.language.uppercased()), "parameter_style": "GENERAL", "is_deterministic": yes(function.volatility == "IMMUTABLE"),
            "sql_data_access": "MODIFIES", "is_null_call": yes(function.isStrict), "schema_level_routine": "YES", "max_dynamic_result_sets": 0,
            "security_type": function.isDefiner ? "DEFINER" : "INVOKER",
        ])
    }

    func parameterRows(_ shape: TableShape, own function: FunctionDefinition) -> [[Value]] {
        function.parameters.enumerated().map { place, parameter in
            let type = standardType(parameter)
            return shape.row([
                "specific_catalog": catalog, "specific_schema": .string(function.schema), "specific_name": .string("\(function.name)_\(function.id.rawValue)"),
                "ordinal_position": .integer(Int64(place + 1)), "parameter_mode": .optional(Self.modes[parameter.mode == .variadic ? .input : parameter.mode]),
                "is_result": "NO", "as_locator": "NO", "parameter_name": .optional(parameter.name), "data_type": type.dataType, "udt_catalog": catalog,
                "udt_name": type.name,
                "parameter_default": .optional(parameter.defaultSQL),
            ])
        }
    }

    // MARK: As SQL

    func argumentsSQL(_ function: FunctionDefinition, withDefaults: Bool) -> String {
        function.parameters.filter { $0.mode != .table }.map { parameter in
            let mode = parameter.mode == .input && !function.isProcedure ? nil : Self.modes[parameter.mode]
            let value = withDefaults ? parameter.defaultSQL.map { "DEFAULT " + $0 } : nil
            return [mode, parameter.name.map(SQLName.quoted), typeName(parameter), value].compactMap { $0 }.joined(separator: " ")
        }.joined(separator: ", ")
    }

    /// nil of a procedure.
    func resultSQL(_ function: FunctionDefinition) -> String? {
        let columns = function.parameters.filter { $0.mode == .table }.map { "\(SQLName.quoted($0.name ?? "")) \(typeName($0))" }
        if !columns.isEmpty { return "TABLE(\(columns.joined(separator: ", ")))" }
        return function.isProcedure ? nil : (function.returnsSet ? "SETOF " : "") + typeName(function.result)
    }

    func definitionSQL(_ function: FunctionDefinition) -> String {
        let word = function.isProcedure ? "procedure" : "function"
        let quote = (0...).lazy.map { "$\(word)\(String(repeating: "x", count: $0))$" }.first { !function.body.contains($0) } ?? ""
        let options =
            (function.volatility == "VOLATILE" ? "" : " " + function.volatility) + (function.isStrict ? " STRICT" : "")
            + (function.isDefiner ? " SECURITY DEFINER" : "")
        let lines =
            ["CREATE OR REPLACE \(word.uppercased()) \(SQLName.quoted(function.schema)).\(SQLName.quoted(function.name))(\(argumentsSQL(function, withDefaults: true)))"]
            + [resultSQL(function).map { " RETURNS " + $0 }, " LANGUAGE " + function.language, options.isEmpty ? nil : options].compactMap { $0 }
        let settings = function.settings.sorted { $0.key < $1.key }.map { " SET \($0.key) TO \($0.value.map(sqlString).joined(separator: ", "))" }
        return (lines + settings + ["AS \(quote)\(function.body)\(quote)\n"]).joined(separator: "\n")
    }
}
