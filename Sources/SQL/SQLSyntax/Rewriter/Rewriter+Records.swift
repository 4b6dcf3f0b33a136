// FROM json_to_recordset(x) AS t(a int, b text): the columns stand behind the alias with their types, which the engine's grammar drops.
//
//   -> (SELECT CAST(lbx_record `->> 'a' AS int) AS a, … FROM (SELECT unnest(lbx_json_elements(x)) AS lbx_record)) AS t
internal import Base

extension Rewriter {
    mutating func rewriteRecords(from first: Int, nameAt name: Int) -> Bool {
        guard let record = EngineWords.records[text.lowered(token(at: name))] else { return false }
        let end = afterBracket(name + 1)
        var list = isWord(end, "as") ? end + 1 : end
        let isNamed = token(at: list).isName
        if isNamed { list += 1 }
        guard kind(list) == .leftParen, let columns = columns(list) else { return false }
        let items = columns.map { column in
            let isJSON = ["json", "jsonb"].contains(column.type.lowercased())
            return "CAST(lbx_record \(isJSON ? "`-> " : "`->> ") \(sqlString(column.name)) AS \(column.type)) AS \(column.written)"
        }
        for place in list..<afterBracket(list) { swaps[place] = "" }
        if !isNamed { swaps[list] = text.lowered(token(at: name)) }
        let source = record.isSet ? "unnest(lbx_\(record.type)_elements(" : "(CAST(("
        let close = record.isSet ? ") AS lbx_record))" : " AS \(record.type))) AS lbx_record))"
        return open(from: first, nameAt: name, "(SELECT \(items.joined(separator: ", ")) FROM (SELECT \(source)", close: close, at: end)
    }

    private func columns(_ open: Int) -> [(name: String, written: String, type: String)]? {
        let close = afterBracket(open) - 1
        let ends = commas(open) + [close]
        var first = open + 1
        var found: [(name: String, written: String, type: String)] = []
        for end in ends {
            guard end > first + 1, let name = text.name(token(at: first)) else { return nil }
            let type = text.string(text.span(first + 1, end))
            found.append((name, text.string(token(at: first)), type))
            first = end + 1
        }
        return found
    }
}
