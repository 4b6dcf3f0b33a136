internal import Doorway

/// The portals of a connection by name. The unnamed one, "", lies by itself: nearly all statements use it.
struct PortalTable {
    private var unnamed: Portal?
    private var named: [String: Portal] = [:]

    subscript(name: String) -> Portal? {
        get { name.isEmpty ? unnamed : named[name] }
        set { if name.isEmpty { unnamed = newValue } else { named[name] = newValue } }
    }

    var hasNamed: Bool { !named.isEmpty }
    var count: Int { named.count + (unnamed == nil ? 0 : 1) }

    mutating func remove(_ name: String) -> Portal? {
        let portal = self[name]
        self[name] = nil
        return portal
    }

    /// Any portal but the one that is kept.
    func first(except kept: Portal? = nil) -> (name: String, portal: Portal)? {
        if let unnamed, unnamed !== kept { return ("", unnamed) }
        for (name, portal) in named where portal !== kept { return (name, portal) }
        return nil
    }
}
