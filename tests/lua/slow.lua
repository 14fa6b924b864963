-- The marker of tests that `make test` leaves to `make test-all`: TestName.test_name = slow(function() ... end).
return function(test)
   if not os.getenv "QUORATE_QUICK" then return test end
end
