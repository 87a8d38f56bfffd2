grey_add_sim_test(sim_budget_checker ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/check_budgets_test.py)
if(GREY_SANITIZE)
  return()  # sanitizers have their own operator new
endif()
add_executable(greysim_budget budget_client.cc greysim_budget.cc)
target_link_libraries(greysim_budget PRIVATE ${GREY_SIM_LIBRARIES})
grey_add_sim_test(sim_budget ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/check_budgets.py
  $<TARGET_FILE:greysim_budget>)
grey_test_needs(sim_budget greysim_budget)
