// The theme searches for each word as a prefix, so in "my dataset stopped refreshing" the first word would find MySQL,
// and the last would miss "refresh". It has no hook for queries, so they are rewritten on their way to its worker.
(() => {
  const QUERY = 2; // the theme's type of message
  const FILLERS = /^(a|an|are|can|do|does|how|i|is|it|me|much|my|of|our|than|the|their|too|we|what|why)$/i;
  const stem = (word) => word.replace(/'s$/, "").replace(/^([a-z]{4,}?)(ing|ed|ly|s)$/, "$1").replace(/([pn])\1$/, "$1");

  const post = Worker.prototype.postMessage;
  Worker.prototype.postMessage = function (message, ...rest) {
    if (message?.type === QUERY) {
      // The dashes of a flag would exclude its name.
      const text = message.data.replace(/(^|\s)--/g, "$1");
      const words = text.split(/\s+/).filter((word) => word && !FILLERS.test(word));
      if (words.length > 0) message = { ...message, data: words.map(stem).join(" ") };
    }
    return post.call(this, message, ...rest);
  };
})();
