# Prints the Markdown file `page`, with text in place of each link to a file that the input does not list.

# Returns the path of a link's target from the root, or "" if the link can stay.
function missing(target,    parts, count, kept, depth, i, path) {
  sub(/#.*/, "", target)
  if (target == "" || target ~ /^[a-z]+:/) return ""
  path = page
  sub(/[^\/]*$/, "", path)
  count = split(path target, parts, "/")
  depth = 0
  for (i = 1; i <= count; i++) {
    if (parts[i] == "..") depth--
    else if (parts[i] != "" && parts[i] != ".") kept[++depth] = parts[i]
  }
  path = kept[1]
  for (i = 2; i <= depth; i++) path = path "/" kept[i]
  return (path in shipped) ? "" : path
}

{ shipped[$0] = 1 }

END {
  # A definition such as "[`Raft`]: ../Raft.java" is left out.
  while ((getline line < page) > 0) {
    if (match(line, /^\[[^]]+\]: /) && missing(substr(line, RLENGTH + 1)) != "") undefined[substr(line, 2, RLENGTH - 4)] = 1
    else text = text line "\n"
  }
  while (match(text, /\[[^][]+\](\([^ )]+\))?/)) {
    printf "%s", substr(text, 1, RSTART - 1)
    link = substr(text, RSTART, RLENGTH)
    text = substr(text, RSTART + RLENGTH)
    label = substr(link, 2, index(link, "]") - 2)
    target = substr(link, length(label) + 4, length(link) - length(label) - 4)
    source = missing(target)
    # The label of a link to Java code names the class or the package.
    if (source ~ /\.java$/ || (target == "" && label in undefined)) link = label
    else if (source != "") link = label " (`" source "` in the sources)"
    printf "%s", link
  }
  printf "%s", text
}
