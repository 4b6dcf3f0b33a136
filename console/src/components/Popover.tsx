import { KeyboardEvent, ReactNode, useRef, useState } from "react";
import { useWindowEvent } from "../lib/hooks";

interface Props {
  /** The accessible name of the button and its panel. */
  label: string;
  button: ReactNode;
  className?: string;
  children: (close: () => void) => ReactNode;
}

const MENU_ITEMS = ".popover > input, .options :is(a, button, input:enabled)";

/** A button with a panel below it, which Escape or a click elsewhere closes. Arrow keys move through its options. */
export function Popover({ label, button, className, children }: Props) {
  const [isOpen, setOpen] = useState(false);
  const anchor = useRef<HTMLDivElement>(null);
  useWindowEvent("pointerdown", ({ target }) => anchor.current?.contains(target as Node) || setOpen(false));

  function close() {
    setOpen(false);
    anchor.current?.querySelector("button")?.focus();
  }

  function onKeyDown(event: KeyboardEvent) {
    if (event.key === "Escape") close();
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    // A date field has its own use for these keys.
    if (!step || !isOpen || (event.target as HTMLElement).matches("[type=date], select")) return;
    event.preventDefault();
    const items = [...anchor.current!.querySelectorAll<HTMLElement>(MENU_ITEMS)];
    const place = items.indexOf(event.target as HTMLElement);
    items.at(place < 0 ? Math.min(0, step) : (place + step) % items.length)?.focus();
  }

  const opensLeft = (anchor.current?.getBoundingClientRect().left ?? 0) > innerWidth - 380;
  return (
    <div className="anchor" ref={anchor} onKeyDown={onKeyDown}>
      <button className={className} aria-label={label} aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
        {button}
      </button>
      {isOpen && (
        <div className={opensLeft ? "popover left" : "popover"} role="dialog" aria-label={label}>
          {children(close)}
        </div>
      )}
    </div>
  );
}
