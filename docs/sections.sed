# Doxygen cannot link to a section of a Markdown page, so the site links to the page.
s/(\]\([^):]*\.md)#[^)]*\)/\1)/g
