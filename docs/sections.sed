# Doxygen cannot link to a section of a Markdown page, so the site links to the page.
s/(\]\([^):]*\.md)#[^)]*\)/\1)/g
# Doxygen finds a picture in IMAGE_PATH only if its path does not begin with two dots.
s,\]\(\.\./(plots/[^)]*\.(svg|png))\),](\1),g
