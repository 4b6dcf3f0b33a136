internal import Platform

/// A statement without its constants, under one role with its settings and policies.
package struct Shape: Hashable, Sendable {
    private let digest: Int

    /// `text` has no constants. `settings` include the row policies.
    package init(text: Substring, role: String, settings: String) {
        var hasher = Hasher()
        hasher.combine(text)
        hasher.combine(role)
        hasher.combine(settings)
        digest = hasher.finalize()
    }
}

/// What a shape is made of. Unlike the shape, it means the same in another process.
package struct ShapeName: Hashable, Sendable {
    package let text: Substring
    package let role: String
    package let settings: String

    package init(text: Substring, role: String, settings: String) {
        (self.text, self.role, self.settings) = (text, role, settings)
    }

    package var shape: Shape { Shape(text: text, role: role, settings: settings) }
}

/// One statement of a shape.
package struct ShapedStatement: Sendable {
    package let shape: Shape
    /// A hash of its literals and parameters.
    package let constants: Int

    package init(shape: Shape, constants: Int) { (self.shape, self.constants) = (shape, constants) }
}

/// One execution of such a statement. It outlives the execution, since the verdict comes later.
package final class ShapeRun: Sendable {
    /// For the log.
    package struct Origin: Hashable, Sendable {
        package let tenant: String
        package let role: String
        package let fingerprint: String
        /// The published page that sent it, and who read that.
        let page: String?
        var visitor: String?

        package init(tenant: String, role: String, fingerprint: String, page: String? = nil, visitor: String? = nil) {
            (self.page, self.visitor) = (page, visitor)
            (self.tenant, self.role, self.fingerprint) = (tenant, role, fingerprint)
        }
    }

    package let statement: ShapedStatement
    package let name: ShapeName
    package let origin: Origin
    /// False if it cannot run again, and for EXPLAIN.
    package let isObserved: Bool
    /// As leibrix.queries shows it.
    package let text: String
    private let state: Lock<(plan: ShapePlan, verdict: Verdict?)>

    package init(
        _ statement: ShapedStatement, name: ShapeName, origin: Origin, text: String, plan: ShapePlan, isObserved: Bool
    ) {
        self.name = name
        (self.statement, self.origin, self.text, self.isObserved) = (statement, origin, text, isObserved)
        state = Lock((plan, nil))
    }

    package var plan: ShapePlan {
        get { state.withLock { $0.plan } }
        set { state.withLock { $0.plan = newValue } }
    }

    package var verdict: Verdict? {
        get { state.withLock { $0.verdict } }
        set { state.withLock { $0.verdict = newValue } }
    }
}
