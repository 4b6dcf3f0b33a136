import { KeyboardEvent, ReactNode, useRef, useState } from "react";
import { useWindowEvent } from "../lib/hooks";

interface Props {
  /** The accessible name of the button and its panel. */
  label: string;
  button: ReactNode;
  className?: string;
  children: (close: () => void) => ReactNode;
}

/** A button with a panel below it, which Escape or a click elsewhere closes. */
export function Popover({ label, button, className, children }: Props) {
  const [isOpen, setOpen] = useState(false);
  const anchor = useRef<HTMLDivElement>(null);
  useWindowEvent("pointerdown", ({ target }) => anchor.current?.contains(target as Node) || setOpen(false));

  function close() {
    setOpen(false);
    anchor.current?.querySelector("button")?.focus();
  }

  const opensLeft = (anchor.current?.getBoundingClientRect().left ?? 0) > innerWidth - 380;
  return (
    <div className="anchor" ref={anchor} onKeyDown={({ key }: KeyboardEvent) => key === "Escape" && close()}>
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
