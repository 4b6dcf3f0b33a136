/// First in, first out. What is taken out is held no longer, so that it ends where its taker lets go of it and not under the lock that
/// guards the queue. Both ends O(1), amortized.
package struct FIFO<Element> {
    private var items: [Element?] = []
    private var head = 0

    package init() {}

    package var count: Int { items.count - head }
    package var isEmpty: Bool { items.count == head }

    package mutating func append(_ element: Element) { items.append(element) }

    package mutating func popFirst() -> Element? {
        guard head < items.count else { return nil }
        let element = items[head].take()
        head += 1
        if head == items.count {
            items.removeAll(keepingCapacity: items.capacity <= FIFO.idleMax)
            head = 0
        } else if head > 64, head * 2 > items.count {
            items.removeFirst(head)
            head = 0
        }
        return element
    }

    /// Takes out the first that fits. O(n).
    package mutating func remove(where fits: (Element) -> Bool) -> Element? {
        guard let index = items[head...].firstIndex(where: { $0.map(fits) ?? false }) else { return nil }
        return items.remove(at: index)
    }

    /// Room that an empty queue keeps.
    private static var idleMax: Int { 4_096 }
}
