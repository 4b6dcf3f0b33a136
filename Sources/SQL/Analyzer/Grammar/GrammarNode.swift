// The nodes that PostgreSQL's grammar has made of a text. They lie in an array, each followed by its children, in the order that
// CPostgresGrammar.h gives for its kind.
internal import CPostgresGrammar

extension StatementSyntax {
    /// The one statement that the text holds; nil for what PostgreSQL's grammar refuses or misreads, and for what has no syntax here.
    /// Positions count from `origin`.
    package init?(_ sql: String, origin: Int = 0) {
        guard let statement = GrammarNode.reading(sql, origin: origin, \.statement) else { return nil }
        self = statement
    }
}

extension GrammarNode {
    /// What `read` makes of the tree of one statement.
    static func reading<Result>(_ sql: String, origin: Int, _ read: (GrammarNode) -> Result?) -> Result? {
        // C's texts end at the first zero.
        guard !sql.utf8.contains(0) else { return nil }
        var text = GrammarText(sql)
        while true {
            let tree = unsafe text.sql.withCString { unsafe lbx_grammar_parse($0) }
            defer { unsafe lbx_grammar_free(tree) }
            if unsafe tree.unnamed > 0, unsafe text.nameSubquery(atCharacter: Int(tree.unnamed)) { continue }
            guard let nodes = unsafe tree.nodes, unsafe tree.statements == 1 else { return nil }
            for place in unsafe 0..<tree.count where unsafe nodes[place].position >= 0 {
                unsafe nodes[place].position = Int32(origin + text.written(Int(nodes[place].position)))
            }
            let root = unsafe GrammarNode(nodes, 0)
            return root.hasEngineWords ? nil : read(root)
        }
    }
}

/// Valid until its tree is freed.
@safe
struct GrammarNode {
    private let nodes: UnsafePointer<lbx_node>
    private let place: Int

    fileprivate init(_ nodes: UnsafePointer<lbx_node>, _ place: Int) {
        unsafe self.nodes = nodes
        self.place = place
    }

    var kind: lbx_node_kind { unsafe nodes[place].kind }
    var position: Int { unsafe Int(nodes[place].position) }
    var number: Int64 { unsafe nodes[place].number }
    private var end: Int { unsafe Int(nodes[place].end) }
    var text: String { unsafe String(decoding: UnsafeRawBufferPointer(start: nodes[place].text, count: Int(nodes[place].length)), as: UTF8.self) }

    /// nil for what the text leaves out.
    var present: GrammarNode? { kind == LBX_NODE_NONE ? nil : self }

    /// A child. What is nested too deep has none, and stands for them itself.
    subscript(number: Int) -> GrammarNode {
        var child = place + 1
        for _ in 0..<number where child < end { child = unsafe Int(nodes[child].end) }
        return child < end ? unsafe GrammarNode(nodes, child) : self
    }

    /// The items of a list. Anything else is a list of itself.
    var items: [GrammarNode] {
        guard kind == LBX_NODE_LIST else { return kind == LBX_NODE_NONE ? [] : [self] }
        var items: [GrammarNode] = []
        var child = place + 1
        while child < end {
            items.append(unsafe GrammarNode(nodes, child))
            child = unsafe Int(nodes[child].end)
        }
        return items
    }

    /// Itself and all below it, each before its children.
    var all: some Sequence<GrammarNode> { (place..<end).lazy.map { unsafe GrammarNode(nodes, $0) } }

    var names: [String] { items.map(\.text) }

    /// Whether it has what DuckDB's grammar reads otherwise: `a SEMI JOIN b` would be a relation with an alias, `COLUMNS(…)` a call, `#1` an operation.
    fileprivate var hasEngineWords: Bool {
        all.contains { node in
            switch node.kind {
            case LBX_NODE_ALIAS: return ["asof", "semi", "anti", "positional", "qualify"].contains(node.text)
            case LBX_NODE_CALL: return node[0][0].text == "columns"
            case LBX_NODE_OPERATION: return node[0].present == nil && node.text == "#"
            default: return false
            }
        }
    }
}
