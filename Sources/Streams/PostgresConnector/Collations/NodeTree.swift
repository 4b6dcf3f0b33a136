// A pg_node_tree, in which PostgreSQL stores an analyzed query or expression:
//
//   {OPEXPR :opno 664 :inputcollid 100 :args ({VAR :varno 1 :varcollid 100} {CONST :constvalue 4 [ 1 0 0 0 ]})}
//
// A backslash escapes the next character. The nodes are kept in one array, so no depth can exhaust the stack.

struct NodeTree {
    struct Node {
        var kind = ""
        /// By field. Lists are flattened.
        var words: [String: [String]] = [:]
        var children: [String: [Int]] = [:]

        subscript(field: String) -> String { words[field]?.first ?? "" }
    }

    /// Each before its children.
    private(set) var nodes: [Node] = []

    init(_ text: String) {
        var open: [(place: Int, field: String)] = []
        var rest = text.utf8[...]
        while let byte = rest.first {
            guard Self.isMark(byte) else {
                let word = Self.word(&rest)
                guard let (place, field) = open.last else { continue }
                if nodes[place].kind.isEmpty {
                    nodes[place].kind = word
                } else if word.hasPrefix(":") {
                    open[open.count - 1].field = String(word.dropFirst())
                } else {
                    nodes[place].words[field, default: []].append(word)
                }
                continue
            }
            rest.removeFirst()
            if byte == UInt8(ascii: "}") { _ = open.popLast() }
            guard byte == UInt8(ascii: "{") else { continue }
            if let (place, field) = open.last { nodes[place].children[field, default: []].append(nodes.count) }
            open.append((nodes.count, ""))
            nodes.append(Node())
        }
    }

    func children(_ field: String, of node: Node) -> [Node] { (node.children[field] ?? []).map { nodes[$0] } }

    /// The bytes of the constants among a node's arguments, as text.
    func constantArguments(of node: Node) -> [String] {
        children("args", of: node).compactMap { $0.words["constvalue"] }.map { words in
            String(decoding: words.compactMap { Int($0).map(UInt8.init(truncatingIfNeeded:)) }, as: UTF8.self)
        }
    }

    /// A blank, a parenthesis or a brace.
    private static func isMark(_ byte: UInt8) -> Bool { byte <= 32 || byte | 1 == 41 || byte == 123 || byte == 125 }

    private static func word(_ rest: inout Substring.UTF8View) -> String {
        var bytes: [UInt8] = []
        while let byte = rest.first, !isMark(byte) {
            rest.removeFirst()
            bytes.append(byte == UInt8(ascii: "\\") ? rest.popFirst() ?? byte : byte)
        }
        return String(decoding: bytes, as: UTF8.self)
    }
}
