// Windows as functions in FROM, the way Flink and RisingWave write them: tumble(t, ts, INTERVAL '1 minute'), hop, cumulate and session.
//
//   SELECT window_start, count(*) FROM tumble(t, ts, size) GROUP BY window_start, window_end   -> … FROM t GROUP BY tumble(ts, size)
//   SELECT * FROM tumble(t, ts, size)                                                          -> (SELECT *, its bounds FROM t)
internal import Base
internal import Columnar
public import SQLPlanning

extension Query {
    /// The query with its windows in GROUP BY. Those that cannot be there stay, and are refused when they are planned.
    public var withGroupedWindows: Query {
        var query = self
        for index in query.commonTables.indices { query.commonTables[index].query = query.commonTables[index].query.withGroupedWindows }
        switch query.body {
        case .select(var select):
            select.groupWindow()
            select.from = select.from.withGroupedWindows
            query.body = .select(select)
        case .setOperation(var operation):
            (operation.left, operation.right) = (operation.left.withGroupedWindows, operation.right.withGroupedWindows)
            query.body = .setOperation(operation)
        case .recursive, .other: break
        }
        return query
    }
}

extension WindowFunctions {
    /// The beginning of a row's window as a function of values: the time, the size and an offset.
    static let floorName = "\u{1}window"

    /// A window in FROM: the relation it is over, and the same window as a key of GROUP BY.
    static func table(_ reference: TableReference) -> (table: TableReference, key: FunctionCall)? {
        guard case .function(let call, _) = reference.kind, names.contains(call.name), call.arguments.count >= 3, case .column(let names) = call.arguments[0].kind,
            case .column = call.arguments[1].kind, names.count <= 2
        else { return nil }
        var table = reference
        table.kind = .table(TableName(schema: names.count == 2 ? names[0] : nil, name: names[names.count - 1]))
        var key = call
        key.arguments.removeFirst()
        return (table, key)
    }

    static func isBound(_ key: Expression) -> Bool {
        guard case .column(let names) = key.kind, let name = names.last?.lowercased() else { return false }
        return ["window_start", "window_end", "window_time"].contains(name)
    }
}

extension Select {
    /// The window of FROM into GROUP BY, where its bounds are keys.
    fileprivate mutating func groupWindow() {
        guard let (table, key) = WindowFunctions.table(from), case .keys(var keys) = grouping, let place = keys.firstIndex(where: WindowFunctions.isBound) else { return }
        let location = keys[place].location
        keys.removeAll(where: WindowFunctions.isBound)
        keys.insert(Expression(.call(key), location: location), at: min(place, keys.count))
        (from, grouping) = (table, .keys(keys))
    }

    /// Rows of a table may change at any time, so its windows never close: they are groups like others, by two columns. nil without such a window.
    var withPlainWindow: Select? {
        guard case .table(let name) = from.kind, case .keys(var keys) = grouping else { return nil }
        let place = keys.firstIndex { key in if case .call(let call) = key.kind { call.name == "tumble" && call.arguments.count >= 2 } else { false } }
        guard let place, case .call(let window) = keys[place].kind else { return nil }
        let location = keys[place].location
        var select = self
        select.from.kind = .function(
            FunctionCall(window.name, [Expression(.column([name.schema, name.name].compactMap(\.self)), location: location)] + window.arguments), withOrdinality: false)
        select.from.alias = from.alias ?? name.name
        select.from = select.from.withGroupedWindows
        let bounds = ["window_start", "window_end"].map { Expression(.column([$0]), location: location) }
        keys.replaceSubrange(place...place, with: bounds)
        select.grouping = .keys(keys)
        for index in list.indices {
            guard case .call(let call) = list[index].kind, ["tumble", "tumble_start", "tumble_end"].contains(call.name) else { continue }
            select.list[index] = Expression(
                .column([call.name == "tumble_end" ? "window_end" : "window_start"]), alias: list[index].alias ?? call.name, location: list[index].location)
        }
        return select
    }
}

extension TableReference {
    fileprivate var withGroupedWindows: TableReference {
        var reference = self
        switch kind {
        case .join(var join):
            (join.left, join.right) = (join.left.withGroupedWindows, join.right.withGroupedWindows)
            reference.kind = .join(join)
        case .subquery(let query): reference.kind = .subquery(query.withGroupedWindows)
        case .function:
            // Each row has one window, whose bounds follow from its time.
            guard let (table, key) = WindowFunctions.table(self), key.name == "tumble" else { break }
            let start = Expression(.call(FunctionCall(WindowFunctions.floorName, key.arguments)), alias: "window_start", location: location)
            let end = Expression(.call(FunctionCall("+", [Expression(start.kind), key.arguments[1]])), alias: "window_end", location: location)
            reference.kind = .subquery(Query(.select(Select([Expression(.star(.all)), start, end], from: table))))
            reference.alias = alias ?? table.name
        case .none, .table, .values, .other: break
        }
        return reference
    }
}
