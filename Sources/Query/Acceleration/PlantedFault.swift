/// For tests of what follows a broken invariant: a mistake that the server makes if LEIBRIX_FAULT names it.
package enum PlantedFault: String, Sendable {
    /// Partials are cached under the keys of other slices.
    case misfiledPartials = "misfiled-partials"
    /// A patch leaves the old rows of its dirty keys.
    case unhiddenRows = "unhidden-rows"
}
