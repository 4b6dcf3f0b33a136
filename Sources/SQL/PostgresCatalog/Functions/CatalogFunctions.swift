// PostgreSQL's functions over the catalog, as scalar functions of DuckDB that read the current model. Overloads take a
// number (any of the numeric aliases becomes BIGINT by itself) or a name.
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit

struct CatalogFunctions: Sendable {
    /// With what the calling transaction has defined: functions of numbers know what it knows.
    let model: @Sendable () -> PostgresModel
    /// What everybody sees, for names; with a number, what the transaction sees that alone knows the relation.
    let published: @Sendable (_ relation: UInt32?) -> PostgresModel

    /// The one that knows a relation, index or constraint of this number.
    let definer: @Sendable (UInt32) -> PostgresModel
    var databaseBytes: @Sendable (String) -> Int64? = { _ in nil }
    /// Asked for every row of a relation that a transaction may have added to.
    private static let definitionNames: Set<String> = ["pg_get_constraintdef", "pg_get_indexdef", "pg_get_viewdef"]

    var all: [ScalarFunction] {
        let groups: [(functions: [ScalarFunction], dependsOn: StateDependencies)] = [
            (naming + privileges, [.catalog, .roles]), (definitions + descriptions + visibility, .catalog),
            (sizes, [.catalog, .server]), (encodings + sizeTexts + text + vectors + json, []),
        ]
        return groups.flatMap { group in
            group.functions.map { function in
                var declared: ScalarFunction = function
                declared.dependsOn = group.dependsOn
                return declared
            }
        }
    }

    typealias Body = @Sendable (PostgresModel, [Value]) throws(LeibrixError) -> Value

    /// A function of the model whose result is NULL when an argument is.
    func strict(_ name: String, _ parameters: [DataType], _ returns: DataType, _ body: @escaping Body) -> ScalarFunction {
        let (model, definer) = (model, definer)
        let isDefinition = Self.definitionNames.contains(name) && parameters.first == .bigInt
        return ScalarFunction(name, parameters, returns: returns) { (values) throws(LeibrixError) in
            values.contains(.null) ? .null : try body(isDefinition ? definer(values[0].number) : model(), values)
        }
    }

    /// A function of an object and the session's schemas, which the rewriter puts in front. Definitions have no session: there they are `public`.
    /// Its result is NULL when the object is.
    func alongPath(
        _ name: String, _ parameters: [DataType], _ returns: DataType, _ body: @escaping @Sendable (PostgresModel, _ schemas: [String], [Value]) -> Value
    ) -> [ScalarFunction] {
        let (model, definer, isDefinition) = (model, definer, Self.definitionNames.contains(name))
        return [parameters, [.list(.varchar)] + parameters].map { all in
            ScalarFunction(name, all, returns: returns) { given in
                let values = Array(given.suffix(parameters.count))
                guard !values[0].isNull else { return .null }
                let schemas = if given.count > values.count, case .list(let path) = given[0] { path.map(\.text) } else { ["pg_catalog", "public"] }
                return body(isDefinition ? definer(values[0].number) : model(), schemas, values)
            }
        }
    }

    /// The same answer for every parameter list.
    func constant(_ name: String, _ parameterLists: [[DataType]], _ returns: DataType, _ value: Value) -> [ScalarFunction] {
        parameterLists.map { strict(name, $0, returns) { _, _ in value } }
    }

    /// By number and by name of a relation.
    func onRelation(
        _ name: String, _ more: [DataType], _ returns: DataType,
        _ body: @escaping @Sendable (PostgresModel, DescribedRelation?) -> Value
    ) -> [ScalarFunction] {
        [
            strict(name, [.bigInt] + more, returns) { model, values in body(model, model.relation(oid: values[0].number)) },
            named(name, more, returns) { model, relation, _ in body(model, relation) },
        ]
    }

    /// A function whose first argument is a relation's name, or its number as text.
    func named(
        _ name: String, _ more: [DataType], _ returns: DataType,
        _ body: @escaping @Sendable (PostgresModel, DescribedRelation, [Value]) throws(LeibrixError) -> Value
    ) -> ScalarFunction {
        ScalarFunction(name, [.varchar] + more, returns: returns) { [published] (values) throws(LeibrixError) in
            if values.contains(.null) { return .null }
            let model = published(UInt32(values[0].text.trimmed))
            return try body(model, model.requiredRelation(values[0].text), values)
        }
    }

    // MARK: Names

    private var naming: [ScalarFunction] {
        var functions = [
            strict("pg_get_userbyid", [.bigInt], SystemType.name) { model, values in .string(model.roleName(values[0].number)) },
            strict("to_regclass", [.varchar], SystemType.number("regclass")) { [published] _, values in
                if let number = UInt32(values[0].text) { return .integer(Int64(number)) }
                return (try? SQLName(values[0].text)).flatMap { published(nil).callersRelation($0) }.map { .integer(Int64($0.oid)) } ?? .null
            },
            strict("to_regnamespace", [.varchar], SystemType.number("regnamespace")) { model, values in
                model.schemas.first { $0.name == values[0].text }.map { .integer(Int64($0.oid)) } ?? .null
            },
            strict("to_regrole", [.varchar], SystemType.number("regrole")) { model, values in
                model.roles.first { $0.name == values[0].text }.map { .integer(Int64($0.oid)) } ?? .null
            },
        ]
        functions += ["regproc", "regprocedure"].map { type in
            strict("to_" + type, [.varchar], SystemType.number(type)) { model, values in model.function(named: values[0].text).map { model.oid($0.oid) } ?? .null }
        }
        functions += alongPath("format_type", [.bigInt, .bigInt], .varchar) { model, schemas, values in
            .string(model.name(ofType: values[0].number, modifier: values[1].isNull ? nil : Int32(truncatingIfNeeded: values[1].signed), in: schemas))
        }
        functions += alongPath("to_regtype", [.varchar], SystemType.number("regtype")) { model, schemas, values in
            TypeNames.oid(values[0].text, model, schemas: schemas).map { .integer(Int64($0)) } ?? .null
        }
        return functions
    }

    /// By their numbers.
    private static let encodingNames = """
        SQL_ASCII EUC_JP EUC_CN EUC_KR EUC_TW EUC_JIS_2004 UTF8 MULE_INTERNAL LATIN1 LATIN2 LATIN3 LATIN4 LATIN5 LATIN6 LATIN7 LATIN8 LATIN9
        LATIN10 WIN1256 WIN1258 WIN866 WIN874 KOI8R WIN1251 WIN1252 ISO_8859_5 ISO_8859_6 ISO_8859_7 ISO_8859_8 WIN1250 WIN1253 WIN1254
        WIN1255 WIN1257 KOI8U SJIS BIG5 GBK UHC GB18030 JOHAB SHIFT_JIS_2004
        """.split(whereSeparator: \.isWhitespace).map(String.init)

    private var encodings: [ScalarFunction] {
        @Sendable func bare(_ name: String) -> String { name.uppercased().filter { $0.isLetter || $0.isNumber } }
        let names = Self.encodingNames
        return [
            strict("pg_encoding_to_char", [.bigInt], SystemType.name) { _, values in
                .string(names.indices.contains(Int(values[0].signed)) ? names[Int(values[0].signed)] : "")
            },
            strict("pg_char_to_encoding", [.varchar], .integer) { _, values in
                let wanted = bare(values[0].text).replacing("UNICODE", with: "UTF8")
                return .integer(Int64(names.firstIndex { bare($0) == wanted } ?? -1))
            },
        ]
    }

    // MARK: Definitions

    private var definitions: [ScalarFunction] {
        let none: [(String, [[DataType]])] = [
            ("pg_get_partition_constraintdef", [[.bigInt]]),
            ("pg_get_statisticsobjdef", [[.bigInt]]), ("pg_get_statisticsobjdef_columns", [[.bigInt]]),
            ("pg_get_function_sqlbody", [[.bigInt]]),
            ("pg_get_function_arg_default", [[.bigInt, .bigInt]]), ("pg_relation_filepath", [[.bigInt]]),
        ]
        var functions = none.flatMap { constant($0.0, $0.1, .varchar, .null) }
        for parameters in [[DataType.varchar, .bigInt], [.varchar, .bigInt, .boolean]] {
            functions += alongPath("pg_get_expr", parameters, .varchar) { model, schemas, values in
                .string(
                    model.sequences(in: values[0].text).reduce(values[0].text) { sql, called in
                        sql.replacing("nextval('\(called.name)'", with: "nextval('\(model.name(of: called.relation, in: schemas))'")
                    })
            }
        }
        functions += tableDefinitions
        // Itself first; nothing for what has nothing to do with partitions.
        functions += onRelation("partition_ancestors", [], .list(SystemType.number("regclass"))) { model, relation in
            guard var next = relation, next.division != nil || next.partition != nil else { return .list([]) }
            var found = [next.oid]
            while let parent = next.partition.flatMap({ model.relation(oid: $0.parent) }) {
                found.append(parent.oid)
                next = parent
            }
            return .list(found.map { .integer(Int64($0)) })
        }
        functions += onRelation("pg_get_partkeydef", [], .varchar) { _, relation in .optional(relation?.division?.definition) }
        functions += [[], [DataType.boolean], [.integer]].flatMap(viewDefinition)
        functions += [[DataType.bigInt], [.bigInt, .boolean]].map { parameters in
            strict("pg_get_ruledef", parameters, .varchar) { model, values in
                guard let view = model.relations.first(where: { $0.hasRule && $0.ruleOID == values[0].number }), let query = view.definition else { return .null }
                return .string("CREATE RULE \"_RETURN\" AS\n    ON SELECT TO \(model.name(of: view, in: [])) DO INSTEAD \(query)")
            }
        }
        return functions + routineDefinitions
    }

    private var routineDefinitions: [ScalarFunction] {
        var functions = [
            strict("pg_get_functiondef", [.bigInt], .varchar) { model, values in .optional(model.ownFunction(values[0].number).map(model.definitionSQL)) },
            strict("pg_get_function_result", [.bigInt], .varchar) { model, values in
                if let own = model.ownFunction(values[0].number) { return .optional(model.resultSQL(own)) }
                guard let function = model.function(oid: values[0].number) else { return .null }
                let name = TypeNames.sqlName(function.result, modifier: nil, model)
                return .string(function.returnsSet ? "SETOF \(name)" : name)
            },
        ]
        functions += ["pg_get_function_arguments", "pg_get_function_identity_arguments"].map { name in
            strict(name, [.bigInt], .varchar) { model, values in
                if let own = model.ownFunction(values[0].number) { return .string(model.argumentsSQL(own, withDefaults: name == "pg_get_function_arguments")) }
                guard let function = model.function(oid: values[0].number) else { return .null }
                return .string(function.arguments.map { TypeNames.sqlName($0, modifier: nil, model) }.joined(separator: ", "))
            }
        }
        return functions
            + [[DataType.bigInt], [.bigInt, .boolean]].flatMap { parameters in
                alongPath("pg_get_triggerdef", parameters, .varchar) { model, schemas, values in
                    .optional(model.triggers.first { $0.oid == values[0].number }.map { model.definitionSQL($0, isPretty: values.last == true, in: schemas) })
                }
            }
    }

    /// NULL for what is no view; empty for a view of the server's own state.
    private func viewDefinition(_ more: [DataType]) -> [ScalarFunction] {
        @Sendable func query(_ model: PostgresModel, _ relation: DescribedRelation?, _ schemas: [String]) -> Value {
            guard relation?.kind == "v" || relation?.kind == "m", case let query = relation?.definition ?? "" else { return .null }
            return .string(schemas.contains("public") ? query : model.snapshot.qualifiedQuery(query) ?? query)
        }
        let byName = ScalarFunction("pg_get_viewdef", [.list(.varchar), .varchar] + more, returns: .varchar) { [published] (values) throws(LeibrixError) in
            guard !values.contains(.null), case .list(let path) = values[0] else { return .null }
            let model = published(UInt32(values[1].text.trimmed))
            return query(model, try model.requiredRelation(values[1].text), path.map(\.text))
        }
        return [byName, named("pg_get_viewdef", more, .varchar) { model, relation, _ in query(model, relation, ["public"]) }]
            + alongPath("pg_get_viewdef", [.bigInt] + more, .varchar) { model, schemas, values in query(model, model.relation(oid: values[0].number), schemas) }
    }

    // MARK: Comments

    private var descriptions: [ScalarFunction] {
        [
            strict("obj_description", [.bigInt, .varchar], .varchar) { model, values in
                switch values[1].text {
                case "pg_class": .optional(model.relation(oid: values[0].number)?.comment)
                case "pg_namespace": .optional(model.schemas.first { $0.oid == values[0].number }.flatMap { model.snapshot.schemaAccess[$0.name]?.comment })
                case "pg_proc": .optional(model.ownFunction(values[0].number)?.comment)
                case "pg_type": .optional(model.snapshot.types.first { $0.id.rawValue == values[0].number }?.comment)
                case "pg_trigger": .optional(model.triggers.first { $0.oid == values[0].number }?.definition.comment)
                case "pg_constraint": .optional(model.constraint(values[0].number)?.comment)
                default: .null
                }
            },
            strict("obj_description", [.bigInt], .varchar) { model, values in
                .optional(model.relation(oid: values[0].number)?.comment)
            },
            strict("col_description", [.bigInt, .bigInt], .varchar) { model, values in
                guard let columns = model.relation(oid: values[0].number)?.columns else { return .null }
                let position = Int(values[1].number)
                return (1...max(columns.count, 1)).contains(position) && !columns.isEmpty
                    ? .optional(columns[position - 1].comment) : .null
            },
        ] + constant("shobj_description", [[.bigInt, .varchar]], .varchar, .null)
    }

    // MARK: Visibility

    private var visibility: [ScalarFunction] {
        var functions: [ScalarFunction] = []
        let always = [
            "operator", "opclass", "opfamily", "collation", "conversion", "ts_config", "ts_dict", "ts_parser", "ts_template",
            "statistics_obj",
        ]
        for kind in always { functions += constant("pg_\(kind)_is_visible", [[.bigInt]], .boolean, true) }
        functions += alongPath("pg_table_is_visible", [.bigInt], .boolean) { model, schemas, values in
            model.relation(oid: values[0].number).map { .boolean(model.isVisible($0, in: schemas)) } ?? .null
        }
        functions += alongPath("pg_type_is_visible", [.bigInt], .boolean) { model, schemas, values in .boolean(model.isVisible(type: values[0].number, in: schemas)) }
        functions += alongPath("pg_function_is_visible", [.bigInt], .boolean) { model, schemas, values in
            guard let own = model.snapshot.functions.first(where: { $0.id.rawValue == values[0].number }) else { return true }
            let alike = model.snapshot.functions.filter { $0.name == own.name && $0.arguments.map(\.engineType) == own.arguments.map(\.engineType) }
            return .boolean(schemas.first { schema in alike.contains { $0.schema == schema } } == own.schema)
        }
        functions += constant("pg_relation_is_publishable", [[.bigInt], [.varchar]], .boolean, false)
        // Bits of CmdType: INSERT 8, UPDATE 4, DELETE 16.
        functions.append(strict("pg_relation_is_updatable", [.bigInt, .boolean], .integer) { model, values in
                model.relation(oid: values[0].number).map(model.isWritable) == true ? 28 : 0
            })
        functions.append(strict("pg_column_is_updatable", [.bigInt, .bigInt, .boolean], .boolean) { model, values in
                .boolean(model.relation(oid: values[0].number).map(model.isWritable) == true)
            })
        return functions
    }
}

extension Value {
    /// An object number.
    var number: UInt32 {
        switch self {
        case .integer(let value): UInt32(truncatingIfNeeded: value)
        case .unsigned(let value): UInt32(truncatingIfNeeded: value)
        default: 0
        }
    }

    var signed: Int64 {
        switch self {
        case .integer(let value): value
        case .unsigned(let value): Int64(clamping: value)
        default: 0
        }
    }

    var text: String {
        if case .string(let text) = self { return text }
        return ""
    }
}

extension PostgresModel {
    fileprivate func isVisible(type oid: UInt32, in schemas: [String]) -> Bool {
        if let relation = relation(rowType: oid) ?? relation(arrayType: oid) { return isVisible(relation, in: schemas) }
        return TypeNames.neededSchema(oid, in: schemas, self) == nil && !Domain.all.contains { $0.oid == oid || $0.arrayOID == oid }
    }

    /// Whether its name alone finds it.
    /// With its schema where the session's do not find it.
    func name(of relation: DescribedRelation, in schemas: [String]) -> String {
        (isVisible(relation, in: schemas) ? "" : SQLName.quoted(relation.schema) + ".") + SQLName.quoted(relation.name)
    }

    /// Those whose next value a default asks for.
    func sequences(in sql: String) -> [(name: String, relation: DescribedRelation)] {
        (" " + sql).split(separator: "nextval('").dropFirst().compactMap { call in
            let name = String(call.prefix { $0 != "'" })
            return (try? SQLName(name)).flatMap(relation).map { (name, $0) }
        }
    }

    func isVisible(_ relation: DescribedRelation, in schemas: [String]) -> Bool {
        schemas.first { self.relation(SQLName(schema: $0, name: relation.name)) != nil } == relation.schema
    }
}
