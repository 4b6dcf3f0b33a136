internal import Catalog
internal import SQLSyntax
internal import StreamHost
internal import TableEngine

extension SQLSession: ReportingSession {
    package var report: SessionReport {
        let hasWritten: Bool = tables?.hasWritten == true || work.hasChanges
        return SessionReport(session: settings.layers.session, local: settings.layers.local, hasWritten: hasWritten)
    }

    package func mayHaveEffects(_ statement: PreparedStatement) -> Bool { statement.sessionPlan?.hasEffects ?? true }
}

extension StatementPlan {
    fileprivate var hasEffects: Bool {
        switch self {
        case .empty: false
        case .engine(let plan): plan.description.mayHaveEffects
        case .named(let inner, let arguments):
            inner.sessionPlan?.hasEffects != false || arguments.contains(where: \.description.mayHaveEffects)
        case .point(let point): if case .change = point.general { true } else { false }
        case .gathered(let plan, _), .lifted(let plan, _): plan.hasEffects
        case .local(let parsed): !parsed.onlyInspects
        case .family(let plan): !plan.parsed.onlyInspects
        }
    }
}
