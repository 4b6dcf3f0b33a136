// A saved page may ask to be the console's first, and may have a line that says what to try. The demo's pages do.
// Both are read only from what is saved, so that a link cannot put its author's words on a page.
import { SavedItem } from "../../lib/saved";

const parameter = ({ content }: SavedItem, name: string) => new URLSearchParams(content).get(name) ?? undefined;

/** Only one's own: any user can save a page. */
export const startPageOf = (pages: SavedItem[], user: string) =>
  pages.find((page) => page.owner === user && parameter(page, "start") === "on");

/** `next` names another saved page. */
export const tipOf = (page: SavedItem) => ({ text: parameter(page, "tip"), next: parameter(page, "next") });
