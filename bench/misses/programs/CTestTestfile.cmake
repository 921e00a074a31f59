# Tests for the variants of the entrance `suite` that need CTest. Each bug is a test of its name.

add_test(good_setup /bin/touch db)
add_test(good_query /bin/cat db)
add_test(good_cleanup /bin/rm db)
set_tests_properties(good_setup PROPERTIES FIXTURES_SETUP db)
set_tests_properties(good_query PROPERTIES FIXTURES_REQUIRED db)
set_tests_properties(good_cleanup PROPERTIES FIXTURES_CLEANUP db)
add_test(good_write /bin/touch out)
add_test(good_compare /bin/rm out)
set_tests_properties(good_compare PROPERTIES DEPENDS good_write)
add_test(good_with_timeout ./suite --gtest_filter=jobs.nothing*)
set_tests_properties(good_with_timeout PROPERTIES TIMEOUT 60)

add_test(required-file /bin/true)
set_tests_properties(required-file PROPERTIES REQUIRED_FILES missing)
add_test(past-timeout /bin/sleep 3600)
