// What the engine is told of functions. Each has a macro with its body, named by its number: a query that takes the place of a call, so that it costs what its
// body costs, or a call back to the session (`CalledFunctions`). In front of these stand two macros of the name that clients write, one for values and one
// for FROM, which know parameters' names and defaults and choose among functions of one name.
internal import Base
package import Catalog
internal import SQLSyntax

/// Those of one name.
package struct FunctionMacros {
    /// Before the name of a procedure, which only CALL finds.
    package static let procedurePrefix = "lbx_procedure_"
    /// After the name of an inlined function: the same function, run by the session (`RowByRowChange`).
    package static let calledSuffix = "_lbx_called"

    private let name: String
    private let functions: [FunctionDefinition]

    package init(_ name: String, _ functions: [FunctionDefinition]) {
        self.name = name
        self.functions = functions.filter { $0.name.lowercased() == name.lowercased() }
    }

    /// They take the place of all that the name had before. `own` are the engine's names that were ever given to users' functions: no other is dropped.
    package func statements(replacing own: inout Set<String>) -> [String] {
        let name = name.lowercased()
        var groups = Dictionary(uniqueKeysWithValues: own.filter { $0 == name || $0.hasSuffix("." + name) }.map { ($0, [FunctionDefinition]()) })
        for function in functions {
            if !function.isNamesake { groups[name, default: []].append(function) }
            if functions.contains(where: { $0.isNamesake && $0.schema == function.schema }) {
                groups[function.schema.lowercased() + "." + name, default: []].append(function)
            }
        }
        own.formUnion(groups.keys)
        return functions.map(\.bodyMacro) + groups.flatMap(calledStatements)
            + groups.flatMap { name, functions in
                statements(name, functions.filter { !$0.isProcedure }) + statements(Self.procedurePrefix + name, functions.filter(\.isProcedure))
            }
    }

    private func calledStatements(_ name: String, _ functions: [FunctionDefinition]) -> [String] {
        let inlined = functions.filter(\.isInlinedVolatile)
        guard !inlined.isEmpty else { return [] }
        let callers = statements(name + Self.calledSuffix, functions.filter { !$0.isProcedure })
        return (inlined.map { $0.macroHead + $0.callingBody } + callers).map { statement in
            inlined.reduce(statement) { $0.replacing($1.bodyName + "(", with: $1.bodyName + Self.calledSuffix + "(") }
        }
    }

    private func statements(_ name: String, _ functions: [FunctionDefinition]) -> [String] {
        let counts = functions.flatMap(\.argumentCounts)
        return [false, true].flatMap { isInFrom in
            let wanted = functions.filter { !isInFrom || $0.givesRows }
            guard !wanted.isEmpty else { return ["DROP MACRO \(isInFrom ? "TABLE " : "")\(sqlIdentifier(name))"] }
            return Set(counts).count < counts.count ? choosing(name, wanted, isInFrom) : [Self.macro(name, wanted.flatMap { forms(of: $0, isInFrom) })]
        }
    }

    private static func macro(_ name: String, _ forms: [String]) -> String { "CREATE OR REPLACE MACRO \(sqlIdentifier(name))" + forms.joined(separator: ", ") }
    private static func form(_ parameters: [String], _ body: String) -> String { "(\(parameters.joined(separator: ", "))) AS \(body)" }
    private static func names(_ count: Int, _ prefix: String = "lbx_") -> [String] { (0..<count).map { prefix + String($0 + 1) } }

    private func forms(of function: FunctionDefinition, _ isInFrom: Bool) -> [String] {
        let arguments = function.arguments
        guard arguments.last?.mode != .variadic, !function.hasEarlierMacro else {
            return function.argumentCounts.map { Self.form(Self.names($0), function.call(Self.names($0), isInFrom)) }
        }
        let names = zip(arguments, Self.names(arguments.count)).map { sqlIdentifier($0.name ?? $1) }
        return [Self.form(zip(names, arguments).map { name, argument in argument.defaultValue.map { "\(name) := \($0)" } ?? name }, function.call(names, isInFrom))]
    }

    /// The engine chooses among macros by the types of their parameters, and casts to these. So each argument is passed twice: to choose by, and as it is.
    private func choosing(_ name: String, _ functions: [FunctionDefinition], _ isInFrom: Bool) -> [String] {
        let chooser = "lbx_choice_" + name
        let choices = functions.flatMap { function in
            function.argumentCounts.flatMap { count in
                function.choices(count).map { types in
                    Self.form(zip(Self.names(count, "lbx_kind_"), types).map { "\($0) \($1)" } + Self.names(count), function.call(Self.names(count), isInFrom))
                }
            }
        }
        let forms = Set(functions.flatMap(\.argumentCounts)).sorted().map { count in
            Self.form(
                Self.names(count),
                (isInFrom ? "TABLE SELECT * FROM " : "") + "\(sqlIdentifier(chooser))(\((Self.names(count) + Self.names(count)).joined(separator: ", ")))")
        }
        return [Self.macro(chooser, choices), Self.macro(name, forms)]
    }
}

extension FunctionDefinition {
    package static let argumentsMax = 100
    private static let spreadMax = 32
    private static let bodyPrefix = "CREATE OR REPLACE MACRO lbx_function_"

    package var bodyName: String { "lbx_function_\(id.rawValue)" }
    /// Whether its body is a relation.
    package var givesRows: Bool { returnsSet || !columns.isEmpty }
    package var isInlinedVolatile: Bool { volatility == "VOLATILE" && !runsStatements && !givesRows }
    package var isPolymorphic: Bool { arguments.contains { PolymorphicTypes.has($0.engineType) } }
    package var outputs: [Parameter] { columns.isEmpty ? [Parameter(name: name, type: result.engineType)] : columns }
    package var macroHead: String {
        "\(Self.bodyPrefix)\(id.rawValue)(\(arguments.indices.map { "lbx_\($0 + 1)" }.joined(separator: ", "))) AS "
    }

    /// Earlier releases gave the body the function's own name, and a form for each number of arguments that defaults allow.
    fileprivate var hasEarlierMacro: Bool { !macro.hasPrefix(Self.bodyPrefix) }

    package var bodyMacro: String {
        // PostgreSQL lets a STABLE function change settings.
        let hasEffects: Bool = volatility == "VOLATILE" || body.lowercased().contains("set_config")
        let macro = hasEffects ? macro : macro.replacing("lbx_called(", with: "lbx_called_stable(")
        guard hasEarlierMacro, let parameters = macro.firstRange(of: "\"(") else { return macro }
        return "\(Self.bodyPrefix)\(id.rawValue)(" + macro[parameters.upperBound...]
    }

    /// How many arguments a call may have.
    var argumentCounts: [Int] {
        let all = arguments
        let counts = (0..<all.count).filter { count in
            all[count].defaultSQL != nil || hasEarlierMacro && macro.contains(", (\((0..<count).map { "lbx_\($0 + 1)" }.joined(separator: ", "))) AS ")
        }
        return counts + (all.count...(all.last?.mode == .variadic ? all.count + Self.spreadMax : all.count))
    }

    /// The types that so many arguments are matched with. A numeric is either of the engine's two; what is polymorphic has none.
    fileprivate func choices(_ count: Int) -> [[String]] {
        let all = arguments
        let types = (0..<count).map { place in
            let argument = all[min(place, all.count - 1)]
            return PolymorphicTypes.has(argument.engineType) ? "" : argument.mode == .variadic ? String(argument.engineType.dropLast(2)) : argument.engineType
        }
        let places = types.indices.filter { types[$0] == "numeric" }.prefix(4)
        return places.reduce([
            types.map { $0 == "numeric" ? "DECIMAL(38, 10)" : $0.replacing("numeric[", with: "open_numeric[", maxReplacements: $0.hasPrefix("numeric") ? 1 : 0) }
        ]) {
            choices, place in
            choices + choices.map { Array($0[..<place]) + ["open_numeric"] + $0[(place + 1)...] }
        }
    }

    /// A macro's body that calls this one's with the values given.
    fileprivate func call(_ given: [String], _ isInFrom: Bool) -> String {
        let all = arguments
        var values = given + all.dropFirst(given.count).compactMap(\.defaultValue)
        if all.last?.mode == .variadic, given.count >= all.count {
            let element = Parameter(name: nil, type: isPolymorphic ? "anyelement" : String(all[all.count - 1].engineType.dropLast(2)))
            values = given.prefix(all.count - 1) + ["ARRAY[\(given.dropFirst(all.count - 1).map(element.given).joined(separator: ", "))]"]
        }
        let call = "\(bodyName)(\(values.joined(separator: ", ")))"
        guard givesRows else { return call }
        let names = outputs.enumerated().map { sqlIdentifier($1.name ?? "column\($0 + 1)") }
        let rows = " FROM \(call) AS lbx_row (\(names.indices.map { "lbx_c\($0)" }.joined(separator: ", ")))"
        if isInFrom { return "TABLE SELECT " + names.enumerated().map { "lbx_c\($0) AS \($1)" }.joined(separator: ", ") + rows }
        let isValue = columns.isEmpty || parameters.count(where: \.isResult) == 1 && columns.count == 1
        let value = isValue ? "lbx_c0" : "struct_pack(\(names.enumerated().map { "\($1) := lbx_c\($0)" }.joined(separator: ", ")))"
        if returnsSet { return "unnest((SELECT list(\(value))\(rows)))" }
        // In FROM a function that has found no row gives one of NULLs; as a value it is NULL.
        let isMissed = !isValue && !parameters.contains(where: \.isResult)
        return "(SELECT \(value)\(rows)\(isMissed ? " WHERE " + names.indices.map { "lbx_c\($0) IS DISTINCT FROM NULL" }.joined(separator: " OR ") : ""))"
    }

    /// The body of a function whose statements the session runs. Arguments and answers pass as texts, and behind the arguments the types of the polymorphic ones.
    package var callingBody: String {
        guard !returnsTrigger else { return "error(\(sqlString("\(ErrorCode.notSupported.rawValue)/0A000: trigger functions can only be called as triggers")))" }
        let all = Array(arguments.enumerated())
        let values =
            all.map { "CAST(\($1.given("lbx_\($0 + 1)")) AS VARCHAR)" } + all.filter { PolymorphicTypes.has($1.engineType) }.map { "typeof(lbx_\($0.offset + 1))" }
        let call = "(lbx_session(), \(id.rawValue), CAST([\(values.joined(separator: ", "))] AS VARCHAR[]))"
        func cast(_ text: String, _ type: String) -> String {
            PolymorphicTypes.sample(of: type, arguments).map { "cast_to_type(\(text), \($0))" } ?? "CAST(\(text) AS \(type == "void" ? "VARCHAR" : type))"
        }
        guard givesRows else { return cast("lbx_called" + call, result.engineType) }
        let list = outputs.enumerated().map { cast("lbx_row[\($0 + 1)]", $1.engineType) }
        return "TABLE SELECT \(list.joined(separator: ", ")) FROM (SELECT unnest(lbx_called_rows\(call)) AS lbx_row)"
    }
}

extension FunctionDefinition.Parameter {
    package func cast(_ value: String) -> String {
        PolymorphicTypes.has(engineType) ? "(\(value))" : "CAST(\(value) AS \(engineType))"
    }
    /// The engine forgets the cast of a client's parameter where another one stands right around it.
    package func given(_ value: String) -> String { "(CASE WHEN true THEN \(cast(value)) END)" }
    fileprivate var defaultValue: String? { defaultSQL.map { "(\(StoredExpression.engineText($0)))" } }
}

/// anyelement and its kin: within one call each stands for the type of the first argument that has it.
package enum PolymorphicTypes {
    /// The element's type of each, which an array's has [] behind.
    private static let families = [
        "anyelement": "anyelement", "anynonarray": "anyelement", "anyenum": "anyelement", "anyarray": "anyelement[]", "anycompatible": "anycompatible",
        "anycompatiblenonarray": "anycompatible", "anycompatiblearray": "anycompatible[]",
    ]

    package static func has(_ type: String) -> Bool { families[type] != nil }

    /// An expression over a macro's parameters that has the type; nil where it is not polymorphic, or no argument tells it.
    package static func sample(of type: String, _ arguments: [FunctionDefinition.Parameter]) -> String? {
        guard let wanted = families[type] else { return nil }
        for (place, argument) in arguments.enumerated() {
            guard let own = families[argument.engineType], own.hasPrefix(wanted) || wanted.hasPrefix(own) else { continue }
            return own == wanted ? "lbx_\(place + 1)" : own.hasSuffix("]") ? "list_extract(lbx_\(place + 1), 1)" : "[lbx_\(place + 1)]"
        }
        return nil
    }

    /// By the names, from what the engine calls the types of the polymorphic arguments.
    package static func resolved(_ arguments: [FunctionDefinition.Parameter], _ types: [String]) -> [String: String] {
        var elements: [String: String] = [:]
        for (family, type) in zip(arguments.compactMap { families[$0.engineType] }, types).reversed() where !type.contains("NULL") {
            let element = family.hasSuffix("]") ? String(type.dropLast(2)) : type
            elements[String(family.prefix { $0 != "[" })] = element.hasPrefix("DECIMAL") ? "numeric" : element
        }
        return families.mapValues { (elements[String($0.prefix { $0 != "[" })] ?? "VARCHAR") + ($0.hasSuffix("]") ? "[]" : "") }
    }
}
