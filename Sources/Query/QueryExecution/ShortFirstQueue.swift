internal import Platform

/// Short work goes before long work, which still gets one turn in eight.
package struct ShortFirstQueue<Element> {
    private static var overtakesMax: Int { 7 }

    private var short = FIFO<Element>()
    private var long = FIFO<Element>()
    private var overtakes: Int = 0

    package init() {}

    package var count: Int { short.count + long.count }

    package mutating func append(_ element: Element, isLong: Bool) {
        if isLong { long.append(element) } else { short.append(element) }
    }

    package mutating func popFirst() -> Element? {
        if long.count > 0, overtakes < Self.overtakesMax, let next = short.popFirst() {
            overtakes += 1
            return next
        }
        overtakes = 0
        return long.popFirst() ?? short.popFirst()
    }

    package mutating func remove(where fits: (Element) -> Bool) -> Element? {
        short.remove(where: fits) ?? long.remove(where: fits)
    }
}
