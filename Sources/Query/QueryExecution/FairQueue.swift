/// Roles take turns, however many statements each has waiting. Within a role short work goes first.
package struct FairQueue<Element> {
    /// The roles that have something waiting. The next one is first.
    private var roles: [(key: Int, queue: ShortFirstQueue<Element>)] = []
    package private(set) var count: Int = 0

    package init() {}

    package mutating func append(_ element: Element, role: Int, isLong: Bool) {
        let place: Int = roles.firstIndex { $0.key == role } ?? roles.count
        if place == roles.count { roles.append((role, ShortFirstQueue())) }
        roles[place].queue.append(element, isLong: isLong)
        count += 1
    }

    /// A role that may not run keeps its place.
    package mutating func popFirst(where mayRun: (_ role: Int) -> Bool = { _ in true }) -> Element? {
        guard count > 0, let place = roles.firstIndex(where: { mayRun($0.key) }) else { return nil }
        var role = roles.remove(at: place)
        let element: Element? = role.queue.popFirst()
        if role.queue.count > 0 { roles.append(role) }
        count -= 1
        return element
    }

    package mutating func remove(where fits: (Element) -> Bool) -> Element? {
        for place in roles.indices {
            guard let element = roles[place].queue.remove(where: fits) else { continue }
            if roles[place].queue.count == 0 { roles.remove(at: place) }
            count -= 1
            return element
        }
        return nil
    }
}
